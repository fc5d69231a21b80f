import type { CheckName } from "../checkers/violation.ts";
import type { FaultName } from "../faults/fault-names.ts";
import type { OptionalClientName } from "../plan.ts";

/** One line of production code, and the wrong one in its place. */
interface Edit {
  /** Below `node/`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

/** A bug that the simulator must find. */
export interface Mutant {
  readonly name: string;
  /** The checks that must find it. Another failure proves nothing: the planted change may have caused it directly. */
  readonly foundBy: readonly CheckName[];
  /** Three are too few for it to show; as each seed draws, if left out. */
  readonly nodes?: 5;
  /** Looked for in worlds in which any copy may be hurt; in others, if left out. */
  readonly hurtsCopies?: boolean;
  /** Where many short worlds meet it sooner than few long ones; as each seed draws, if left out. */
  readonly durationMs?: number;
  /** It shows while a group is upgraded. */
  readonly upgrades?: boolean;
  /** It shows in an upgrade from this level. */
  readonly upgradesFrom?: number;
  /** It shows what these clients do; none of them is there, if left out. */
  readonly others?: readonly OptionalClientName[];
  /** It shows after a group was restored. */
  readonly restores?: boolean;
  /** It shows only after this fault, which few worlds have. */
  readonly fault?: FaultName;
  readonly edits: readonly Edit[];
}
