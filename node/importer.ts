/**
 * The only way into `minio-import/`, which a start without MinIO's files never loads. The importer builds on `server/`,
 * so the command line hands `importer` to the server.
 */

import type { Importer } from "./server/import-minio.ts";
import { onDemand } from "./server/server.ts";

export const importer: Importer = {
  importMinio: onDemand(async () => (await import("./minio-import/run.ts")).importMinio),
  requireImportable: onDemand(async () => (await import("./minio-import/one-machine.ts")).requireImportable),
};
export const dryRun = onDemand(async () => (await import("./minio-import/dry-run.ts")).dryRun);
export const removeMinio = onDemand(async () => (await import("./minio-import/remove/remove.ts")).removeMinio);
