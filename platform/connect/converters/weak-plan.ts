// The functions that read or write one schema take about 15 KB for a database's table, and are quickly made again. So a
// converter lets the garbage collector take them, and hundreds of quiet topics cost no memory.

/** Returns the function that gives the plan, and makes it if it is not in memory. */
export function weakPlan<Plan extends object>(make: () => Plan): () => Plan {
  let kept: WeakRef<Plan> | undefined;
  return () => {
    let plan = kept?.deref();
    if (plan === undefined) {
      plan = make();
      kept = new WeakRef(plan);
    }
    return plan;
  };
}
