/** The `backup` field of the cluster's status and of a bucket. */

import type { BackupStatusJson } from "../../../../client/remote-status-wire.ts";
import type { BackupStatus } from "../../../service/remotes/types.ts";
import { isoTime } from "../../iso-time.ts";

export function backupField(status: BackupStatus | undefined): { readonly backup?: BackupStatusJson } {
  if (status === undefined) return {};
  const { until, ...rest } = status;
  return { backup: { ...rest, ...(until !== undefined && { until: isoTime(until) }) } };
}
