/** The part of a rule's dry run that counts what would go to a remote, leave one, or lie only there. */

import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readRemote, remoteByRule } from "../../catalog/remotes/read-remotes.ts";
import type { Rules } from "../../catalog/tables/rules.ts";

type Tally = { files: number; bytes: number };

export interface RemotePlan {
  readonly uploaded: Readonly<Tally>;
  readonly returned: Readonly<Tally>;
  /** Those that would lose their last replica on a node. */
  readonly onlyThere: Readonly<Tally>;
  /** The name of the folder's remote, if its rules give files a count of 1, now or later. */
  readonly coldOn: string | undefined;
}

export class RemotePlanner {
  readonly #catalog: CatalogView;
  readonly #counts = {
    uploaded: { files: 0, bytes: 0 },
    returned: { files: 0, bytes: 0 },
    onlyThere: { files: 0, bytes: 0 },
  };

  constructor(catalog: CatalogView) {
    this.#catalog = catalog;
  }

  /** Counts a file or version that stays under `rules`. `newCount` is set if they change its replica count. */
  add({ remote, blob, replicas, cappedFrom }: FileRecord, rules: Rules, newCount: number | undefined): void {
    const count = (tally: Tally) => {
      tally.files += 1;
      tally.bytes += blob.sizeBytes;
    };
    const wanted = remoteByRule(this.#catalog, rules);
    const isThere = remote?.state === "present" && remote.id === wanted;
    if (remote?.state === "present" && !isThere) count(this.#counts.returned);
    if (wanted === undefined) return;
    if (remote?.id !== wanted) count(this.#counts.uploaded);
    const isCold = isThere && replicas === 1;
    if ((newCount ?? cappedFrom ?? replicas) === 1 && !isCold) count(this.#counts.onlyThere);
  }

  /** `rules` are those of the changed folder. */
  finish(rules: Rules): RemotePlan | undefined {
    const id = rules.replicas === 1 || rules.later?.replicas === 1 ? remoteByRule(this.#catalog, rules) : undefined;
    const coldOn = id && readRemote(this.#catalog, id)?.name;
    const isAffected = coldOn !== undefined || Object.values(this.#counts).some(({ files }) => files > 0);
    return isAffected ? { ...this.#counts, coldOn } : undefined;
  }
}
