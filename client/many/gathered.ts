import { orAborted } from "../pause.ts";
import type { FailedFile } from "./results.ts";

interface Waiting<Call, Answer> {
  readonly call: Call;
  readonly signal: AbortSignal | undefined;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

const mostTogether = 1000;
const mostBytes = 2 * 1024 * 1024;
const requestsAtOnce = 2;

/** Calls for single files that travel together: those that come while requests are under way share the next. */
export class Gathered<Call extends { readonly name: string }, Answer extends object> {
  readonly #send: (calls: readonly Call[]) => Promise<readonly (Answer | FailedFile)[]>;
  readonly #bytesOf: (call: Call) => number;
  #waiting: Waiting<Call, Answer>[] = [];
  #underWay = 0;
  #isDue = false;

  /** `send`: one result for each call, in their order. */
  constructor(
    send: (calls: readonly Call[]) => Promise<readonly (Answer | FailedFile)[]>,
    bytesOf: (call: Call) => number = () => 0,
  ) {
    this.#send = send;
    this.#bytesOf = bytesOf;
  }

  /** A call that is aborted while it waits is not sent. @throws what the call alone would throw */
  ask(call: Call, signal?: AbortSignal): Promise<Answer> {
    const answer = new Promise<Answer>((resolve, reject) => {
      this.#waiting.push({ call, signal, resolve, reject });
      this.#sendSoon();
    });
    return orAborted(answer, signal);
  }

  /** Calls that are made in the same turn wait for each other. */
  #sendSoon(): void {
    if (this.#isDue || this.#underWay >= requestsAtOnce || this.#waiting.length === 0) return;
    this.#isDue = true;
    setTimeout(() => {
      this.#isDue = false;
      this.#underWay += 1;
      void this.#sendNext().finally(() => {
        this.#underWay -= 1;
        this.#sendSoon();
      });
      this.#sendSoon();
    });
  }

  /** How many of those that wait make a request. It has no name twice, by which a node knows what it has done when a part is sent again. */
  #fitting(): number {
    let bytes = 0;
    const names = new Set<string>();
    const at = this.#waiting.findIndex(({ call }, before) => {
      bytes += this.#bytesOf(call);
      return before === mostTogether || bytes > mostBytes || names.add(call.name).size === before;
    });
    return at === -1 ? mostTogether : Math.max(1, at);
  }

  async #sendNext(): Promise<void> {
    const some = this.#waiting.splice(0, this.#fitting()).filter(({ signal }) => signal?.aborted !== true);
    if (some.length === 0) return;
    try {
      const results = await this.#send(some.map(({ call }) => call));
      for (const [at, { resolve, reject }] of some.entries()) {
        const result = results[at];
        if (result !== undefined && !("error" in result)) resolve(result);
        else reject(result?.error ?? new Error("a node did not say what came of a file"));
      }
    } catch (error) {
      for (const { reject } of some) reject(error);
    }
  }
}
