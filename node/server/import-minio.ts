/** The server's only way into `minio-import/`, which a start without MinIO's files never loads. */

import type { Logger } from "../base/telemetry/logger.ts";
import type { PeerList } from "./peer-list/peer-list.ts";
import type { ProcessControl } from "./run-process.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export async function importMinio(settings: ServerSettings, logger: Logger, control: ProcessControl): Promise<void> {
  await (await import("../minio-import/run.ts")).importMinio(settings, logger, control);
}

export async function requireImportable(directories: readonly string[], peerList: PeerList | undefined): Promise<void> {
  await (await import("../minio-import/one-machine.ts")).requireImportable(directories, peerList);
}
