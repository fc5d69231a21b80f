/**
 * Routes each request for a resumable upload to the one node that stores the upload, usually the node that created it.
 * The upload id names that node. While the node is down, the upload is unreachable; once the cluster marks the node as
 * away, the client is told to start a new upload.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { type ClientId, type NodeId, nodeOfUpload, type UploadId } from "../../base/ids.ts";
import { parseFileName } from "../../catalog/model/names.ts";
import { isAvailable } from "../../catalog/placement/members.ts";
import { readClient } from "../../catalog/tables/read-rows.ts";
import { reserveNote } from "../../maintenance/disk/capacity.ts";
import type { UploadHolder, UploadKey, UploadPart, UploadState } from "../../storage/uploads/upload-holder.ts";
import type { UploadInfo } from "../../storage/uploads/upload-record.ts";
import type { ServiceOptions } from "../options.ts";
import type { DepositLimits } from "../request/file-requests.ts";
import type { Grant } from "../request/grant.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { requireGuestDeposit } from "../request/link-deposits.ts";
import { depositLimits, redactDepositError, redactQuotaError, requireDeposit } from "../request/permissions.ts";

export interface UploadRouterOptions extends Pick<ServiceOptions, "self" | "replication" | "peers" | "limits"> {
  readonly local: UploadHolder;
  /**
   * Returns the nodes that have space for the file, best first.
   * @throws {DepositoError} any refusal that its deposit would already get.
   */
  readonly precheck: (grant: Grant, info: UploadInfo & DepositLimits) => readonly NodeId[];
}

/** Has the operations of `UploadHolder`, but authorised by a grant and available on any node. */
export class UploadRouter {
  readonly #options: UploadRouterOptions;

  constructor(options: UploadRouterOptions) {
    this.#options = options;
  }

  create(grant: Grant, fields: Omit<UploadInfo, "clientId">, signal?: AbortSignal): Promise<UploadState> {
    return this.#create(grant, fields, signal).catch((error: unknown) => {
      throw redactDepositError(grant, fields.name, error);
    });
  }

  async #create(grant: Grant, fields: Omit<UploadInfo, "clientId">, signal?: AbortSignal): Promise<UploadState> {
    const { self, precheck, replication } = this.#options;
    const { clientId, keyId, provenBy } = grant;
    requireGuestDeposit({ grant, name: fields.name, declaredBytes: fields.sizeBytes, metadata: fields });
    const sessionLimits = this.#sessionLimitsOf(grant);
    // The upload is stored under the key's id, so the client's other keys cannot see it.
    const info = { ...fields, clientId: keyId, owner: keyId === clientId ? undefined : clientId };
    // The limits are not stored: the deposit that ends the upload gets those that the key has by then.
    const candidates = precheck(grant, { ...info, ...depositLimits(grant, fields) });
    await checkNewBucket(this.#options, grant, fields.name);
    const hasQuota = grant.isGuest || readClient(replication.catalog, clientId)?.quotaBytes !== undefined;
    const first = hasQuota ? quotaNodeFor(clientId, candidates) : self;
    let failure: DepositoError | undefined;
    for (const node of candidates.toSorted((one, other) => Number(other === first) - Number(one === first))) {
      try {
        return await this.#holderOn(node).create(info, signal, provenBy, sessionLimits);
      } catch (error) {
        const isFull = hasCode(error, "not-enough-space") && !hasQuota;
        if (!isFull && !hasCode(error, "peer-unreachable")) throw error;
        failure ??= error;
      }
    }
    const message = `no node has space for ${info.sizeBytes} bytes; ${reserveNote(this.#options.limits)}`;
    throw new DepositoError("not-enough-space", message, { cause: failure });
  }

  status(grant: Grant, uploadId: UploadId): Promise<UploadState> {
    return this.#forward(grant, uploadId, (holder, key) => holder.status(key));
  }

  async append(
    grant: Grant,
    uploadId: UploadId,
    part: Omit<UploadPart, "provenBy" | "sessionLimits">,
  ): Promise<UploadState> {
    const { provenBy } = grant;
    const sessionLimits = this.#sessionLimitsOf(grant);
    // Only this node knows the connection that a policy's conditions are about, and can end it if rights change.
    const { name } = grant.hasDocuments || grant.canChange ? await this.status(grant, uploadId) : {};
    if (name !== undefined) requireDeposit(grant, parseFileName(name));
    // A key with fixed rights saves that lookup. In case a first bucket policy is set, it relies on all of its folders.
    else for (const folder of grant.folders) grant.may("add", folder, { isPrefix: true });
    return await this.#forward(grant, uploadId, (holder, key) =>
      holder.append(key, { ...part, provenBy, sessionLimits }),
    );
  }

  remove(grant: Grant, uploadId: UploadId): Promise<void> {
    return this.#forward(grant, uploadId, (holder, key) => holder.remove(key));
  }

  #sessionLimitsOf(grant: Grant): string | undefined {
    return grant.sessionLimits && JSON.stringify(grant.sessionLimits);
  }

  async #forward<T>(
    grant: Grant,
    uploadId: UploadId,
    call: (holder: UploadHolder, key: UploadKey) => Promise<T>,
  ): Promise<T> {
    const node = nodeOfUpload(uploadId);
    const member = this.#options.replication.members().find(({ id }) => id === node);
    if (member === undefined)
      throw new DepositoError("upload-not-found", `upload ${uploadId} does not exist; start a new upload`);
    try {
      // Try even a node that is marked as away: it may be back without this node knowing yet.
      return await call(this.#holderOn(node), { clientId: grant.keyId, uploadId });
    } catch (cause) {
      if (!hasCode(cause, "peer-unreachable")) throw redactQuotaError(grant, cause);
      const why = `node ${node}, which has the upload, cannot be reached`;
      if (isAvailable(member))
        throw new DepositoError("upload-unreachable", `${why}; resume when it is back`, { cause });
      throw new DepositoError("upload-not-found", `${why} and is marked as away; start a new upload`, { cause });
    }
  }

  #holderOn(node: NodeId): UploadHolder {
    return node === this.#options.self ? this.#options.local : this.#options.peers.uploads(node);
  }
}

/** All uploads of a client with a quota, or of a link, go to one node, so that this node knows their total size. */
function quotaNodeFor(clientId: ClientId, candidates: readonly NodeId[]): NodeId | undefined {
  return candidates.toSorted()[Number.parseInt(clientId.slice(0, 8), 16) % candidates.length];
}
