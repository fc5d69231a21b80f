/** Stands in for the clusters that compete for a remote. */

import { systemRandom } from "../../../node/base/random-source.ts";
import type { Mark, MarkCause, MarkLog } from "../../../node/remote/marks.ts";
import { type Claimant, claimOwner, findOwner } from "../../../node/remote/owner.ts";
import type { RemoteStore } from "../../../node/remote/types.ts";

/** Checks and writes `owner` as a cluster without marks does. */
export async function checkOwner(store: RemoteStore, self: Claimant): Promise<void> {
  const { signal } = new AbortController();
  await claimOwner(store, { self, found: await findOwner(store, self, signal) }, systemRandom, signal);
}

export class MemoryMarkLog implements MarkLog {
  mark: Mark | undefined;
  isChanged = true;
  readOnly = false;
  isForeign = false;
  isContested = false;
  isProven = false;
  causes: MarkCause[] = [];

  /** The log of a copy of the cluster. */
  copy(): MemoryMarkLog {
    return Object.assign(new MemoryMarkLog(), { mark: this.mark });
  }

  isReadOnly(): boolean {
    return this.readOnly;
  }

  isStandby(): boolean {
    return false;
  }

  wasForeign(): boolean {
    return this.isForeign;
  }

  async noteForeign(isForeign: boolean): Promise<void> {
    this.isForeign = isForeign;
  }

  async noteObjection(): Promise<void> {
    this.isContested = true;
  }

  async noteProof(): Promise<void> {
    this.isProven = true;
  }

  current(): Mark | undefined {
    return this.mark;
  }

  hasChanged(): boolean {
    return this.isChanged;
  }

  async barrier(): Promise<void> {}

  async record(mark: Mark, after: Mark | undefined, cause: MarkCause): Promise<void> {
    if (after?.name !== this.mark?.name) return;
    this.mark = mark;
    this.causes.push(cause);
  }
}
