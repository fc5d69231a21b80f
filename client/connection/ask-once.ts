/** For a job that sends a request for each file, and would otherwise ask the same question for each. */

import type { Confirm } from "./connection.ts";

/** Repeats the first answer whenever the same harm to the same subjects comes up again. */
export function askOnce(confirm: Confirm): Confirm {
  const answers = new Map<string, ReturnType<Confirm>>();
  return (consequences) => {
    const question = JSON.stringify(consequences.map(({ code, subject, count }) => [code, subject, count]));
    const answer = answers.get(question) ?? confirm(consequences);
    answers.set(question, answer);
    return answer;
  };
}
