/** Decides what a blank machine does, from one round of inquiries at the other machines of its list. */

import type { InquiryAnswer } from "../../peers/invitations/inquiry.ts";
import { parseToken } from "../../peers/invitations/token.ts";

export type NextStep =
  | { readonly type: "join"; readonly token: string }
  | { readonly type: "found" }
  | { readonly type: "wait"; readonly reason: string };

/** A machine that did not answer is `wait`. */
export type Answers = ReadonlyMap<string, InquiryAnswer>;

/**
 * A machine that is silent may have the store, so founding needs every one's word. Only the first of the list founds,
 * and only if all have that same list, so that no two do.
 */
export function nextStep(self: string, list: readonly string[], answers: Answers, mayFound: boolean): NextStep {
  const invitations = [...answers].flatMap(([name, answer]) =>
    answer.type === "invitation" ? { ...answer, name } : [],
  );
  const stores = [...Map.groupBy(invitations, ({ token }) => parseToken(token)?.clusterId).values()];
  if (stores.length > 1) {
    const machines = stores.map((store) => store.map(({ name }) => name).join(", ")).join("; ");
    return {
      type: "wait",
      reason: `the listed machines hold different stores (${machines}): stop the one that you do not want. See "Merge stores" in docs/how-to/recovery.md`,
    };
  }
  const [invitation] = invitations;
  if (invitation !== undefined) return { type: "join", token: invitation.token };
  const obstacles = list.flatMap((name) => {
    const obstacle = name === self ? undefined : obstacleOf(name, list, answers.get(name));
    return obstacle === undefined ? [] : `${name}: ${obstacle}`;
  });
  if (obstacles.length > 0) return { type: "wait", reason: `waiting for the other machines (${obstacles.join("; ")})` };
  if (list[0] !== self) return { type: "wait", reason: `all machines are empty: waiting for ${list[0]} to begin` };
  if (mayFound) return { type: "found" };
  return { type: "wait", reason: "all machines are empty, and --existing forbids a new store: mount their disks" };
}

function obstacleOf(name: string, list: readonly string[], answer: InquiryAnswer | undefined): string | undefined {
  if (answer?.type !== "blank") return answer?.type === "wait" ? answer.reason : "no answer";
  if (answer.machine !== name) return `this name leads to the machine ${answer.machine}`;
  return answer.list.join() === list.join() ? undefined : "it has another list: start all with the same command";
}
