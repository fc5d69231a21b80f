import type { MaintenanceOptions } from "../maintenance/options.ts";
import type { CatalogSnapshot } from "../storage/types.ts";
import type { UploadStore } from "../storage/uploads/upload-store.ts";
import type { SealedSecrets } from "./access/sealed-secrets.ts";

/** The dependencies of all verbs; each verb takes what it needs. */
export interface ServiceOptions extends MaintenanceOptions {
  /** For a new file deposited without a count; never more than there are members. */
  readonly defaultReplicas: number;
  /** For how long the folders of new clients keep former versions, until they have another rule; 0 if left out. */
  readonly keepFormerMs?: number;
  /** The memory for small files that this door received or sent lately; 0: none. */
  readonly blobCacheBytes: number;
  /** Free bytes of this node's disk, as last measured. */
  readonly freeBytes: () => number;
  /** The applied catalog as it stands now; must be closed. */
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  readonly uploadFiles: UploadStore;
  /** Undefined where no node of the configuration speaks S3. */
  readonly sealedSecrets?: SealedSecrets | undefined;
}
