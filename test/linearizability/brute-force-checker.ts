/** A slow reference implementation that the linearizability checker is tested against. */

import { isDeepStrictEqual } from "node:util";
import type { Invocation } from "./checker.ts";
import type { Model, State } from "./model.ts";

/** Tries every order of a small history, without any of the checker's optimizations. */
export function fitsSomeOrder<Operation, Result>(
  model: Model<Operation, Result>,
  history: readonly Invocation<Operation, Result>[],
  state?: State,
): boolean {
  if (history.every(({ outcome }) => outcome === undefined)) return true;
  return history.some((next, index) => {
    if (history.some(({ outcome }) => outcome !== undefined && outcome.returnedAt < next.calledAt)) return false;
    const performed = model.perform(state, next.operation);
    const fits = next.outcome === undefined || isDeepStrictEqual(next.outcome.result, performed.result);
    return fits && fitsSomeOrder(model, history.toSpliced(index, 1), performed.state);
  });
}
