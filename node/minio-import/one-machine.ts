/** Refuses the volumes of a MinIO that ran on several machines. None of them has enough to import by itself. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import type { PeerList } from "../server/peer-list/peer-list.ts";
import { refusal } from "../server/refusal.ts";
import { findSets, mirrorAdvice } from "./format/disks.ts";

/** For directories whose import has not finished. @throws {DepositoError} `config-invalid` */
export function refuseSeveralMachines(directories: readonly string[], peerList: PeerList | undefined): void {
  if (peerList === undefined || peerList.machines.length === 1) return;
  const paths = directories.map((path) => shellQuote(path)).join(" ");
  throw refusal(
    `MinIO's data is in ${paths}, and a list of several machines cannot import it. Nothing was changed. ${mirrorAdvice} ` +
      `If MinIO ran on this machine alone, start it with deposito server ${paths}, and give the list after the import`,
  );
}

/** What the import would refuse first, for root to learn before it prepares a folder. @throws {DepositoError} */
export async function requireImportable(directories: readonly string[], peerList: PeerList | undefined): Promise<void> {
  refuseSeveralMachines(directories, peerList);
  await findSets(directories, () => undefined);
}
