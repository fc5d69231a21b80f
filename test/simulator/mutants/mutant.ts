/** Describes a mutant: a bug planted in the production code, which the simulator must detect. */

import type { CheckName } from "../checkers/violation.ts";
import type { FaultName } from "../faults/fault-names.ts";
import type { ForkKind, Mishap, OptionalClientName } from "../plan.ts";

/** Replaces a piece of production code with a faulty version. */
interface Edit {
  /** Relative to `node/`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

export interface Mutant {
  readonly name: string;
  /** The checks that count as detection. Any other failure proves nothing, as the edit itself may have caused it. */
  readonly foundBy: readonly CheckName[];
  /** Whether to use runs that check claims. Defaults to false. */
  readonly checksClaims?: boolean;
  /** Whether to use runs that encrypt a nearly full store. Defaults to false. */
  readonly encryptsStore?: boolean;
  /** Whether to use runs that damage a sole node's metadata. Defaults to false. */
  readonly damagesSoleNode?: boolean;
  /** Whether to use runs that restore every recovery point. Defaults to false. */
  readonly restoresPoints?: boolean;
  /** Whether to use runs that copy the backup to mirrors. Defaults to false. */
  readonly copiesToMirrors?: boolean;
  /** The bug needs these mishaps in such a run. Defaults to none. */
  readonly mishaps?: readonly Mishap[];
  /** Set if three nodes are too few to expose the bug. By default the seed decides. */
  readonly nodes?: 5;
  /** Whether to use runs in which any copy may be damaged. Defaults to false. */
  readonly hurtsCopies?: boolean;
  /** Set if many short runs expose the bug sooner than a few long ones. By default the seed decides. */
  readonly durationMs?: number;
  /** Set if an older level hides the bug. By default the seed decides whether there is a rolling upgrade. */
  readonly upgrades?: false;
  /** The bug needs an upgrade from this level. */
  readonly upgradesFrom?: number;
  /** The optional clients needed to expose the bug. Defaults to none. */
  readonly others?: readonly OptionalClientName[];
  /** The bug needs a restore from a backup. */
  readonly restores?: boolean;
  /** The bug needs a remote. Defaults to false. */
  readonly remotes?: boolean;
  /** The bug needs this kind of fork. Defaults to none. */
  readonly fork?: ForkKind;
  /** The bug needs these faults, which few seeds draw. */
  readonly faults?: readonly FaultName[];
  /** Set if the other faults keep the bug from showing. */
  readonly hasNoOtherFaults?: true;
  readonly edits: readonly Edit[];
}
