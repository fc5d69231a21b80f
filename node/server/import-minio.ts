/** What the server needs of `minio-import/`, which it must not import. `node/importer.ts` provides it. */

import type { Logger } from "../base/telemetry/logger.ts";
import type { PeerList } from "./peer-list/peer-list.ts";
import type { ProcessControl } from "./run-process.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export interface Importer {
  importMinio(settings: ServerSettings, logger: Logger, control: ProcessControl): Promise<void>;
  requireImportable(directories: readonly string[], peerList: PeerList | undefined): Promise<void>;
}
