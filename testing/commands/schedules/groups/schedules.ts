// Tests a consumer group with schedules. A schedule is a random sequence of steps, in which members join, commit offsets, hang, die or leave. There is one kind
// of schedule for members with the classic protocol, one for the consumer protocol, and one for a group with both.

import { ClassicMember, sessionTimeoutMs } from "./classic-member.ts";
import { ConsumerMember } from "./consumer-member.ts";
import { stickInRevocation } from "./stuck-revocation.ts";
import { groupId, World } from "./world.ts";

const stepCount = 50;
const membersAtOnceMax = 4;

type Kind = "classic" | "consumer";

export function classicSchedule(seed: number): void {
  run(seed, () => "classic");
}

export function consumerSchedule(seed: number): void {
  run(seed, () => "consumer");
}

/** Runs members of both protocols in one group, which changes from one protocol to the other and back. */
export function migrationSchedule(seed: number): void {
  run(seed, (world) => (world.below(2) === 0 ? "classic" : "consumer"));
}

type AnyMember = ClassicMember | ConsumerMember;

function run(seed: number, kindOf: (world: World) => Kind): void {
  // These settings depend directly on the seed and not on random numbers, so that every combination of them occurs.
  const assignmentIntervalMs = seed % 2 === 0 ? 0 : 1000;
  const isCooperative = seed % 3 === 0;
  const consumerGroup = () => ({ sessionTimeoutMs, heartbeatIntervalMs: 3000, assignmentIntervalMs });
  const world = new World(seed, { consumerGroup }, { t: 3, u: 2 });
  let count = 0;
  const start = (instanceId: string | null, kind: Kind): void => {
    const name = `m${count++}`;
    // A member that returns under an instance id must subscribe to the same topics as the member that had this id before, because a new subscription might have
    // no effect. A classic group does not rebalance for it. In a consumer group, the returning member keeps the old member's regular expression unless it sends
    // another one.
    const topics =
      instanceId === null ? world.pick([["t"], ["u"], ["t", "u"]]) : instanceId === "i0" ? ["t"] : ["t", "u"];
    const hasRegex = kind === "consumer" && instanceId === null && world.below(6) === 0;
    const regex = hasRegex ? world.pick(["t|u", "[a-t]", "nothing"]) : null;
    world.members.push(
      kind === "classic"
        ? new ClassicMember(world, name, { instanceId, isCooperative, topics })
        : new ConsumerMember(world, name, { instanceId, topics: regex === null ? topics : [], regex }),
    );
  };
  const trace: string[] = [];
  try {
    for (let step = 0; step < stepCount; step++) {
      trace.push(act(world, start, kindOf));
      world.check();
    }
    trace.push("in peace");
    world.settle((member) => wantedTopics(world, member as AnyMember));
  } catch (error) {
    if (error instanceof Error) error.message += `\nafter: ${trace.join(", ")}`;
    throw error;
  }
}

function wantedTopics(world: World, member: AnyMember): readonly string[] {
  if (!(member instanceof ConsumerMember)) return member.topics;
  return member.wanted([...world.partitionCounts.keys()]);
}

/**
 * Adds all joining members with one call, as the broker does with members that join in the same round of the event loop. Afterwards the members send their next
 * heartbeats, some of which are lost.
 */
function joinTogether(world: World): string {
  const joining = (world.members as AnyMember[]).flatMap((member) => {
    const join = member instanceof ConsumerMember && !member.isPaused ? member.joining() : null;
    return join === null ? [] : [{ join, member }];
  });
  world.decide((shard) =>
    shard.enrolConsumers(
      groupId,
      joining.map(({ join }) => join),
    ),
  );
  for (const { member } of joining) if (world.below(8) !== 0) member.step();
  return `${joining.map(({ member }) => member.name).join(" and ")} join together`;
}

/** Does one random step and returns its description. */
function act(
  world: World,
  start: (instanceId: string | null, kind: Kind) => void,
  kindOf: (world: World) => Kind,
): string {
  const alive = world.members.filter(({ isGone }) => !isGone) as AnyMember[];
  const awake = alive.filter(({ isPaused }) => !isPaused);
  const action = world.below(40);
  if (alive.length === 0 || (action < 4 && alive.length < membersAtOnceMax)) {
    const kind = kindOf(world);
    // Sometimes the new member has the instance id of a member that died or hangs.
    const instanceId = world.below(4) === 0 ? `i${world.below(2)}` : null;
    start(instanceId, kind);
    return `start ${kind} ${instanceId ?? ""}`;
  }
  if (action < 24 && awake.length > 0) {
    const member = world.pick(awake);
    member.step();
    return `${member.name} steps`;
  }
  if (action < 28) {
    // Picks any member, even one that hangs: its commit may have been on its way already when the member began to hang.
    const member = world.pick(alive);
    world.commit(member);
    return `${member.name} commits`;
  }
  const member = world.pick(alive);
  if (action === 37 && kindOf(world) === "consumer") {
    while (world.members.filter(({ isGone }) => !isGone).length <= membersAtOnceMax) start(null, "consumer");
    return joinTogether(world);
  }
  const revoking = awake.filter((each) => each instanceof ConsumerMember).find((each) => each.revokingEpoch() !== null);
  if (action === 38 && revoking !== undefined) return stickInRevocation(world, revoking);
  switch (action) {
    case 28:
      member.leave();
      return `${member.name} leaves`;
    case 29:
      member.isGone = true;
      return `${member.name} dies`;
    case 30:
      member.isPaused = true;
      return `${member.name} hangs`;
    case 31:
      member.isPaused = false;
      return `${member.name} goes on`;
    case 32: {
      const topic = world.pick(["t", "u"]);
      if (world.partitionCounts.get(topic)! < 6) world.grow(topic);
      return `${topic} grows`;
    }
    case 33:
      world.reload();
      return "reload";
    case 34:
    case 35:
      world.refuse(world.test.refusing === null && world.below(2) === 0);
      return world.test.refusing === null ? "appends go" : "appends are refused";
    case 36:
      if (member instanceof ConsumerMember) member.subscribe(world.pick([["t"], ["u"], ["t", "u"]]));
      return `${member.name} subscribes`;
    default: {
      const ms = world.pick([10, 1000, 3000, 9000, 15_000]);
      world.test.pass(ms);
      return `${ms} ms`;
    }
  }
}
