/** Backs up for the console's buttons, and fails unless the current files were saved. */

import { doubtAbout } from "../../client/display/backup-status.ts";
import type { OperatorClient, Remotes } from "../../client/index.ts";
import { cluster, refreshCluster } from "../state/cluster.ts";
import { ExplainedError } from "../state/explain-error.ts";
import { text } from "../text/text.ts";

export async function completeBackup(
  api: OperatorClient,
  ...request: Parameters<Remotes["completeBackup"]>
): Promise<void> {
  const { name, kind } = await api.remotes.completeBackup(...request);
  await refreshCluster();
  if (kind === "partial") throw new ExplainedError(text.value.backupStatus.noPoint(name));
  const doubt = cluster.value && doubtAbout(name, cluster.value);
  if (doubt !== undefined) throw new ExplainedError(text.value.backupStatus.reasons[doubt](name));
}
