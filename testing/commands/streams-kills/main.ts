// Joins and counts records while instances of the application and the broker are killed and paused. The exit code is 0
// only if no record is lost and, with exactly once, the result equals a plain count.
import { readCommandLine } from "../../support/command-line.ts";
import { allFaults, runKills } from "./run.ts";

const usage = `npm run check -- streams-kills
  --orders N             to join and count (default 1,000,000)
  --instances N          (3)
  --partitions N         (6)
  --guarantee NAMES      one run for each (exactly_once_v2,at_least_once)
  --protocol NAME        streams or classic (the seed decides)
  --faults NAMES         of instances and of the broker (${allFaults})
  --kill-every SECONDS   the time after a fault without another one (1)
  --kills N              how many faults a run has (60)
  --minutes N            the longest that a run may take (60)
  --seed N
`;

const { values } = readCommandLine(usage, {
  options: {
    orders: { type: "string", default: "1000000" },
    instances: { type: "string", default: "3" },
    partitions: { type: "string", default: "6" },
    "kill-every": { type: "string", default: "1" },
    kills: { type: "string", default: "60" },
    guarantee: { type: "string", default: "exactly_once_v2,at_least_once" },
    protocol: { type: "string" },
    faults: { type: "string", default: allFaults.join() },
    minutes: { type: "string", default: "60" },
    seed: { type: "string", default: String(Date.now() % 1_000_000) },
  },
});
const number = (name: keyof typeof values): number => {
  const value = Number(values[name]);
  if (!(value > 0)) throw new Error(`--${name} ${values[name]}: a number above 0 is wanted`);
  return value;
};
const orders = number("orders");
const seed = number("seed");
function chosen<Name extends string>(option: string, text: string, names: readonly Name[]): Name[] {
  const list = text.split(",") as Name[];
  if (!list.every((name) => names.includes(name))) throw new Error(`--${option} ${text}: choose from ${names}`);
  return list;
}
const protocols = ["streams", "classic"] as const;
const [protocol] = chosen("protocol", values.protocol ?? protocols[seed % 2]!, protocols);
const faults = chosen("faults", values.faults, allFaults);

for (const guarantee of chosen("guarantee", values.guarantee, ["exactly_once_v2", "at_least_once"] as const)) {
  const startedMs = performance.now();
  const seconds = (): number => Math.round((performance.now() - startedMs) / 1000);
  let lastMs = 0;
  const { complaints, counted, findings, kills } = await runKills({
    orders,
    guarantee,
    protocol,
    faults,
    instances: number("instances"),
    partitions: number("partitions"),
    killEveryMs: number("kill-every") * 1000,
    killsMax: number("kills"),
    minutesMax: number("minutes"),
    seed,
    onProgress: (done, faultCount) => {
      if (performance.now() - lastMs < (process.stderr.isTTY ? 200 : 10_000)) return;
      lastMs = performance.now();
      const line = `${done.toLocaleString("en-US")} of ${orders.toLocaleString("en-US")} counted, ${faultCount} faults, ${seconds()} s`;
      process.stderr.write(process.stderr.isTTY ? `\r${line} ` : `${line}\n`);
    },
  });
  for (const finding of findings.slice(0, 20)) process.stdout.write(`  ${finding}\n`);
  for (const complaint of complaints.slice(0, 20)) process.stdout.write(`  said: ${complaint}\n`);
  const verdict = `${findings.length === 0 ? "" : "NOT "}${guarantee === "at_least_once" ? "AT LEAST" : "EXACTLY"} ONCE`;
  process.stdout.write(
    `${verdict}: ${orders} orders counted as ${counted}, ${kills} faults, protocol ${protocol}, ${seconds()} s, seed ${seed}\n`,
  );
  if (findings.length > 0) process.exitCode = 1;
}
