/** The dependencies and settings that the node passes to `createService`. Each operation picks those it needs. */

import type { OperatorKey } from "../encryption/operator-key.ts";
import type { SealedSecrets } from "../encryption/sealed-secrets.ts";
import type { ListView } from "../maintenance/health/listed-members.ts";
import type { MaintenanceOptions } from "../maintenance/options.ts";
import type { CopiedDirectory } from "../storage/copied-directory.ts";
import { type SavedCounts } from "../storage/saved-counts.ts";
import type { CatalogSnapshot } from "../storage/types.ts";
import type { UploadStore } from "../storage/uploads/upload-store.ts";
import type { ProviderRules } from "./policy/provider-rules.ts";
import type { AuditLine } from "./request/audit-changes.ts";
import type { Grant } from "./request/grant.ts";

export interface ServiceOptions extends MaintenanceOptions {
  /** The replica count of a new file whose deposit specifies none. Capped at the number of members. */
  readonly defaultReplicas: number;
  /** The trash's period that a new client gets, as a rule for all files. Default: 0. */
  readonly newClientTrashMs?: number;
  /** The size of the in-memory cache of small blobs that this node recently received or sent. 0 disables it. */
  readonly blobCacheBytes: number;
  /** Overrides the size from which a multipart upload is completed by linking its parts. */
  readonly minLinkedBytes?: number | undefined;
  /** Free bytes of this node's disk, as last measured. */
  readonly freeBytes: () => number;
  /** Takes a snapshot of the applied catalog. The caller must close it. */
  readonly snapshotCatalog: () => Promise<CatalogSnapshot>;
  /** Sends this node's status to its peers ahead of its turn. */
  readonly sendStatusSoon?: () => void;
  /** Default: the address at which the member joined. */
  readonly peerAddressOf?: ListView["peerAddressOf"];
  readonly counts?: SavedCounts | undefined;
  readonly uploadFiles: UploadStore;
  readonly postEvent: PostEvent;
  /** Writes to the audit log what the leader does when it finishes a folder's move with the rights of `grant`. */
  readonly auditMove?: ((grant: Grant, line: AuditLine) => void) | undefined;
  /** The region that events and ARNs name. */
  readonly region?: string | undefined;
  /** Set if this node has an identity provider. */
  readonly openid?: ProviderRules | undefined;
  /** Set if this node runs on a copy of its directory. */
  readonly copiedDirectory?: CopiedDirectory | undefined;
  /** The operator's encryption key, if this node has one. */
  readonly operatorKey?: OperatorKey | undefined;
  /** Undefined if no node in the configuration serves S3. */
  readonly sealedSecrets?: SealedSecrets | undefined;
}

/** The request that a node makes to a webhook, or to a target of notifications. */
export interface EventPost {
  readonly url: string;
  readonly token: string | undefined;
  readonly body: string;
  /** Default: POST. */
  readonly method?: "GET";
}

/**
 * Sends the request, and follows no redirect. Rejects if the connection fails, and with the signal's reason as soon as
 * the signal aborts. `text` is the start of a refusal's body.
 */
export type PostEvent = (
  post: EventPost,
  signal: AbortSignal,
) => Promise<{ readonly status: number; readonly text?: string | undefined }>;
