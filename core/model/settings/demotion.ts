// The dynamic setting by which `blum cluster demote` keeps leadership away from a broker.

export const demotionSetting = "blumfeld.leader.demoted";

/** Whether this value of the setting, as it is stored or described, demotes the broker. */
export function isDemoting(value: string | null | undefined): boolean {
  return value?.trim().toLowerCase() === "true";
}
