/** The questions that the server asks before a request with consequences. `ConsentDialog` shows the first one. */

import { signal } from "@preact/signals";
import type { Consequence } from "../../client/index.ts";

export interface ConsentQuestion {
  readonly consequences: readonly Consequence[];
  readonly answer: (isAccepted: boolean) => void;
}

export const consentQuestions = signal<readonly ConsentQuestion[]>([]);

/** The library's option `confirm`, for all clients of the console. */
export function confirm(consequences: readonly Consequence[]): Promise<boolean> {
  return new Promise((resolve) => {
    const question: ConsentQuestion = {
      consequences,
      answer: (isAccepted) => {
        consentQuestions.value = consentQuestions.value.filter((each) => each !== question);
        resolve(isAccepted);
      },
    };
    consentQuestions.value = [...consentQuestions.value, question];
  });
}
