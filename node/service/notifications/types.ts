/** What the notifier is given, and what it hands to the code that words and delivers a message. */

import type { NotifiedFile, ToldProblem } from "../../storage/notified-file.ts";
import type { HealthProblem } from "../health/problems/types.ts";
import type { ServiceOptions } from "../options.ts";
import type { Target } from "./target.ts";

export interface News {
  /** Those that have begun or worsened, or are critical for another day. Worst first. */
  readonly problems: readonly HealthProblem[];
  readonly ended: readonly Pick<ToldProblem, "code" | "subject">[];
  /** How many problems there are now, including `problems`. */
  readonly openCount: number;
}

export interface Notice {
  readonly cluster: string;
  readonly machine: string;
  readonly isRehearsal: boolean;
  /** Undefined for a test or a heartbeat. */
  readonly news: News | undefined;
  /** Whether a failure quotes the receiver. Only the operator's test does: other failures go on to logs and targets. */
  readonly quotesAnswer?: boolean;
}

export interface NotificationOptions {
  /** Those of this node's variable. */
  readonly targets: readonly Target[];
  readonly file: NotifiedFile;
  /** Resolves with the reason if it fails. The reason contains no secret. Never rejects. */
  readonly send: (target: Target, notice: Notice) => Promise<string | undefined>;
}

export interface NotifierOptions extends ServiceOptions {
  readonly notifications?: NotificationOptions | undefined;
}
