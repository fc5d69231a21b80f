/**
 * `OperatorClient`, the library's admin API. It uses the admin token or the root key to add, drain and remove nodes, and to manage
 * clients (accounts).
 */

import { basic, bearer } from "./base/headers.ts";
import { ClusterView, paginateFiles } from "./cluster-view.ts";
import { type Abortable, Connection, type ConnectionOptions } from "./connection/connection.ts";
import {
  account,
  clientPage,
  clientRemoval,
  clusterLevel,
  leadership,
  machineRemoval,
  membership,
  newSecret,
  storeSettings,
} from "./connection/response-checks.ts";
import { Mirrors } from "./operations/mirrors.ts";
import { Notifications } from "./operations/notifications.ts";
import { registerClient } from "./operations/register-client.ts";
import { Remotes } from "./operations/remotes.ts";
import { Webhooks } from "./operations/webhooks.ts";
import type { EncryptionKeyChangeJson, EncryptionKeysJson } from "./wire/encryption-keys.ts";
import type { InvitationJson, InvitationRequest } from "./wire/invitation.ts";
import type { ClusterJobsJson } from "./wire/jobs.ts";
import type { EncryptionJobJson, PlainFilesJson, PlainFilesPage } from "./wire/plain-files.ts";
import type { OptOutJson } from "./wire/rules.ts";
import type { StoreSettingsEdit, StoreSettingsJson } from "./wire/store-settings.ts";
import type {
  AddNodeRequest,
  ClientEdit,
  ClientEntry,
  ClientRemoval,
  GroupLevel,
  Leadership,
  MachineRemovalJson,
  NodeEdit,
  NodeMembershipJson,
  NodePruning,
  RegisterClientRequest,
  RegisteredClient,
  RotatedSecret,
  UnsafeFileJson,
} from "./wire.ts";

export interface OperatorOptions extends ConnectionOptions {
  /** The `adminToken` from the cluster's configuration. */
  readonly adminToken: string;
}

/** The root key of a cluster that `deposito server` started. */
export interface RootKeyOptions extends ConnectionOptions {
  readonly clientId: string;
  readonly secret: string;
}

/** A client for operators. A call resolves once its change has started; `cluster()` shows the progress. */
export class OperatorClient extends ClusterView {
  /** The S3 buckets that hold encrypted replicas. */
  readonly remotes: Remotes;
  /** The copies of the backup in other stores. */
  readonly mirrors: Mirrors;
  /** The addresses that receive events. */
  readonly webhooks: Webhooks;
  /** Where problems and the heartbeat are sent. */
  readonly notifications: Notifications;

  constructor(options: OperatorOptions | RootKeyOptions) {
    const authorization =
      "adminToken" in options ? bearer(options.adminToken) : basic(options.clientId, options.secret);
    super(new Connection(options, authorization));
    this.remotes = new Remotes(this.connection, {
      cluster: (call) => this.cluster(call),
      jobs: (call) => this.jobs(call),
    });
    this.mirrors = new Mirrors(this.connection);
    this.webhooks = new Webhooks(this.connection);
    this.notifications = new Notifications(this.connection);
  }

  /** Issues a token with which one machine can join, by `deposito server DIR --join TOKEN`. */
  invite(request: InvitationRequest = {}, options: Abortable = {}): Promise<InvitationJson> {
    return this.connection.requestJson<InvitationJson>(
      { method: "POST", path: "/v1/cluster/invitations", json: request, ...options },
      { token: "string", addresses: "list" },
    );
  }

  /** Lists each node's background jobs, with their state, progress and last error. */
  jobs(options: Abortable = {}): Promise<ClusterJobsJson> {
    return this.connection.requestJson<ClusterJobsJson>(
      { method: "GET", path: "/v1/cluster/jobs", ...options },
      { nodes: "list" },
    );
  }

  /** Counts the files and versions that are plain although encryption is on for them. It reads the whole catalog. */
  async plainFiles(options: Abortable = {}): Promise<PlainFilesJson> {
    let sum = { files: 0, versions: 0, bytes: 0 };
    let first: PlainFilesJson | undefined;
    for (let query = ""; ;) {
      const { next, ...page } = await this.connection.requestJson<PlainFilesPage>(
        { method: "GET", path: `/v1/cluster/plain-files${query}`, ...options },
        { files: "number", versions: "number", bytes: "number", failures: "list" },
      );
      first ??= page;
      sum = { files: sum.files + page.files, versions: sum.versions + page.versions, bytes: sum.bytes + page.bytes };
      if (next === null) return { ...first, ...sum };
      query = `?after=${encodeURIComponent(next)}`;
    }
  }

  /** Starts or stops encrypting those files in the background. */
  async encryptPlainFiles(encrypting = true, { signal }: Abortable = {}): Promise<void> {
    await this.connection.requestJson<EncryptionJobJson>(
      { method: "PUT", path: "/v1/cluster/plain-files/job", json: { encrypting }, signal },
      {},
    );
  }

  /** Adds a running node that is not yet a member. `peer` is the address of its peer port. */
  addNode(node: AddNodeRequest, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/cluster/nodes", json: node, isChange: true, ...options },
      membership,
    );
  }

  /** Changes a node's role, zone or machine. Omitted settings stay unchanged. */
  editNode(id: string, edit: NodeEdit, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "PATCH", path: nodePath(id, ""), json: edit, isChange: true, ...options },
      membership,
    );
  }

  /** Moves a node's replicas to other nodes. The node stays a member, and keeps serving and voting. */
  drain(id: string, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "POST", path: nodePath(id, "/drain"), isChange: true, ...options },
      membership,
    );
  }

  /**
   * Lists the files that block a node's drain because no other node can take their replicas. Each file's `remedy` names
   * the fix.
   */
  drainBlockers(id: string, options: Abortable = {}): AsyncGenerator<UnsafeFileJson> {
    return paginateFiles(this.connection, nodePath(id, "/drain"), options);
  }

  /**
   * Deletes the blobs that a restore has set aside on a node, and returns their number and size. The space is freed in
   * the background. They may be the only copies of files that are newer than the backup.
   */
  pruneNode(id: string, { dryRun, signal }: Abortable & { readonly dryRun?: boolean } = {}): Promise<NodePruning> {
    return this.connection.requestJson<NodePruning>(
      { method: "POST", path: nodePath(id, `/prune?dryRun=${dryRun === true}`), signal },
      { id: "string", blobs: "number" },
    );
  }

  /** Cancels a drain: the node keeps its replicas and accepts new ones. */
  cancelDrain(id: string, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "DELETE", path: nodePath(id, "/drain"), isChange: true, ...options },
      membership,
    );
  }

  /**
   * Removes a node once other nodes have its replicas. For a node that will never return, `acceptDataLoss` gives up the
   * replicas that only this node has. It needs the option `confirm` if files would stay short of replicas, or if writes
   * would then depend on a single machine.
   */
  removeNode(id: string, options: Abortable & { readonly acceptDataLoss?: boolean } = {}): Promise<NodeMembershipJson> {
    const { acceptDataLoss = false, signal } = options;
    const path = nodePath(id, acceptDataLoss ? "?accept-data-loss" : "");
    return this.connection.requestJson({ method: "DELETE", path, isChange: true, signal }, membership);
  }

  /** Like `removeNode`, for all nodes of a machine in one step, so that no replica moves between them. */
  removeMachine(
    machine: string,
    options: Abortable & { readonly acceptDataLoss?: boolean } = {},
  ): Promise<MachineRemovalJson> {
    const { acceptDataLoss = false, signal } = options;
    const path = `/v1/cluster/machines/${encodeURIComponent(machine)}${acceptDataLoss ? "?accept-data-loss" : ""}`;
    return this.connection.requestJson({ method: "DELETE", path, isChange: true, signal }, machineRemoval);
  }

  /** Registers a new client, which has its own names and quota. Keep the secret: it is not shown again. */
  addClient(options: RegisterClientRequest & Abortable = {}): Promise<RegisteredClient> {
    return registerClient(this.connection, options);
  }

  /** Yields every registered client, ordered by id. */
  async *clients({ signal }: Abortable = {}): AsyncGenerator<ClientEntry> {
    const request = { method: "GET", path: "/v1/clients", signal };
    for await (const { clients } of this.connection.pages(request, { limit: 1000 }, clientPage)) yield* clients;
  }

  /**
   * Changes a client's label or quota, or disables the client. A disabled client's requests are refused, but its files
   * stay. Omitted settings stay unchanged.
   */
  editClient(clientId: string, edit: ClientEdit, options: Abortable = {}): Promise<ClientEntry> {
    const path = clientPath(clientId);
    const request = { method: "PATCH", path, json: edit, isChange: true, ...options };
    return this.connection.requestJson<ClientEntry>(request, account);
  }

  /** Returns the operator's view of one client. */
  client(clientId: string, options: Abortable = {}): Promise<ClientEntry> {
    return this.connection.requestJson<ClientEntry>({ method: "GET", path: clientPath(clientId), ...options }, account);
  }

  /**
   * Disables a client and removes it with all its files. Each call removes some files and reports what remains. Repeat
   * the call until `removed` is true.
   */
  removeClient(clientId: string, options: Abortable = {}): Promise<ClientRemoval> {
    return this.connection.requestJson({ method: "DELETE", path: clientPath(clientId), ...options }, clientRemoval);
  }

  /**
   * Issues a new secret to a client that has lost its secret. The old secret stops working at once. If the response is
   * lost, repeat the call with the same `key` (a random UUID) to get the same secret.
   */
  replaceSecret(
    clientId: string,
    { key, signal }: Abortable & { readonly key?: string | undefined } = {},
  ): Promise<RotatedSecret> {
    const headers = key === undefined ? {} : { "idempotency-key": `"${key}"` };
    const path = clientPath(clientId, "/secret");
    return this.connection.requestJson({ method: "POST", path, headers, isChange: true, signal }, newSecret);
  }

  /** Changes the store's settings, which `cluster()` shows. Omitted settings are kept. */
  editSettings(edit: StoreSettingsEdit, { signal }: Abortable = {}): Promise<StoreSettingsJson> {
    const path = "/v1/cluster/settings";
    return this.connection.requestJson({ method: "PATCH", path, json: edit, isChange: true, signal }, storeSettings);
  }

  /** Confirms the rule that takes a client's folder out of the backup. The problem's step has both values. */
  confirmOptOut(optOut: OptOutJson, options: Abortable = {}): Promise<OptOutJson> {
    return this.connection.requestJson<OptOutJson>(
      { method: "POST", path: "/v1/cluster/opt-outs/confirm", json: optOut, ...options },
      { client: "string", folder: "string" },
    );
  }

  /** Shows the names and fingerprints of the cluster's encryption keys, and of each node's. */
  encryptionKeys(options: Abortable = {}): Promise<EncryptionKeysJson> {
    return this.#encryptionKeys("GET", "", options);
  }

  /** Makes earlier encryption keys invalid, once all nodes have the new one. `earlierBackups` still need them. */
  rotateEncryptionKey(options: Abortable = {}): Promise<EncryptionKeyChangeJson> {
    return this.#encryptionKeys("POST", "/rotate", options);
  }

  /**
   * Encrypts new files under the nodes' new key, after the previous one was lost. Deletes nothing. Refused while a node
   * is down, unless `gone` names it as gone for good.
   */
  startEncryptionOver({
    gone = [],
    ...options
  }: Abortable & { readonly gone?: readonly string[] } = {}): Promise<EncryptionKeyChangeJson> {
    const query = gone.length === 0 ? "" : `?gone=${encodeURIComponent(gone.join(","))}`;
    return this.#encryptionKeys("POST", `/start-over${query}`, options);
  }

  #encryptionKeys<Json extends EncryptionKeysJson>(
    method: "GET" | "POST",
    suffix: string,
    options: Abortable,
  ): Promise<Json> {
    return this.connection.requestJson<Json>(
      { method, path: `/v1/cluster/encryption-keys${suffix}`, ...options },
      { keys: "list", nodes: "list" },
    );
  }

  /** Transfers leadership to a voter. Resolves once that voter is the leader. */
  moveLeadership(to: string, options: Abortable = {}): Promise<Leadership> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/cluster/leader", json: { to }, ...options },
      leadership,
    );
  }

  /**
   * Raises the cluster to the highest level that every node supports, without waiting for the usual trouble-free
   * period.
   */
  raiseLevel(options: Abortable = {}): Promise<GroupLevel> {
    return this.connection.requestJson({ method: "POST", path: "/v1/cluster/level", ...options }, clusterLevel);
  }
}

function clientPath(id: string, suffix = ""): string {
  return `/v1/clients/${encodeURIComponent(id)}${suffix}`;
}

function nodePath(id: string, suffix = ""): string {
  return `/v1/cluster/nodes/${encodeURIComponent(id)}${suffix}`;
}
