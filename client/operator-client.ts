import { bearer } from "./base/headers.ts";
import { ClusterView, paginateFiles } from "./cluster-view.ts";
import { type Abortable, Connection, type ConnectionOptions } from "./connection/connection.ts";
import {
  account,
  clientPage,
  clientRemoval,
  clusterLevel,
  leadership,
  membership,
  newSecret,
} from "./connection/response-checks.ts";
import type {
  AddNodeRequest,
  ClientEdit,
  ClientEntry,
  ClientPage,
  ClientRemoval,
  GroupLevel,
  Leadership,
  NodeMembershipJson,
  RotatedSecret,
  UnsafeFileJson,
} from "./wire.ts";

export interface OperatorOptions extends ConnectionOptions {
  /** `adminToken` of the cluster's configuration. */
  readonly adminToken: string;
}

/** An operator's client of a cluster. Changes have begun when a call resolves; `cluster()` shows their progress. */
export class OperatorClient extends ClusterView {
  constructor(options: OperatorOptions) {
    super(new Connection(options, bearer(options.adminToken)));
  }

  /** Adds a node that runs and is not a member; `peer` is the address of its peer port. */
  addNode(node: AddNodeRequest, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/cluster/nodes", json: node, isChange: true, ...options },
      membership,
    );
  }

  /** Has the replicas of a node made on others; it goes on serving and voting, and stays a member. */
  drain(id: string, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "POST", path: nodePath(id, "/drain"), isChange: true, ...options },
      membership,
    );
  }

  /**
   * Files that keep a node from being emptied, because no other node can take their replicas; `remedy` is what would
   * help.
   */
  heldFiles(id: string, options: Abortable = {}): AsyncGenerator<UnsafeFileJson> {
    return paginateFiles(this.connection, nodePath(id, "/drain"), options);
  }

  /** Cancels a drain: the node keeps its replicas, and takes new ones. */
  cancelDrain(id: string, options: Abortable = {}): Promise<NodeMembershipJson> {
    return this.connection.requestJson(
      { method: "DELETE", path: nodePath(id, "/drain"), isChange: true, ...options },
      membership,
    );
  }

  /**
   * Removes a node once others have its replicas. `acceptDataLoss` gives up replicas that only it has, for a node that
   * never returns.
   */
  removeNode(id: string, options: Abortable & { readonly acceptDataLoss?: boolean } = {}): Promise<NodeMembershipJson> {
    const { acceptDataLoss = false, signal } = options;
    const path = nodePath(id, acceptDataLoss ? "?accept-data-loss" : "");
    return this.connection.requestJson({ method: "DELETE", path, isChange: true, signal }, membership);
  }

  /** Every client that is registered, by id. */
  async *clients({ signal }: Abortable = {}): AsyncGenerator<ClientEntry> {
    let after = "";
    do {
      const path = `/v1/clients?limit=1000${after}`;
      const page = await this.connection.requestJson<ClientPage>({ method: "GET", path, signal }, clientPage);
      yield* page.clients;
      if (page.next === null) return;
      after = `&after=${page.next}`;
    } while (true);
  }

  /**
   * Changes a client's label or quota, or disables it: then it is refused, and its files stay. Omitted terms do not
   * change.
   */
  editClient(clientId: string, edit: ClientEdit, options: Abortable = {}): Promise<ClientEntry> {
    const path = clientPath(clientId);
    const request = { method: "PATCH", path, json: edit, isChange: true, ...options };
    return this.connection.requestJson<ClientEntry>(request, account);
  }

  /** What operators know of a client. */
  client(clientId: string, options: Abortable = {}): Promise<ClientEntry> {
    return this.connection.requestJson<ClientEntry>({ method: "GET", path: clientPath(clientId), ...options }, account);
  }

  /**
   * Removes a client with all its files, and disables it first. Each call removes some, and says what is left: repeat it
   * until `removed` is true.
   */
  removeClient(clientId: string, options: Abortable = {}): Promise<ClientRemoval> {
    return this.connection.requestJson({ method: "DELETE", path: clientPath(clientId), ...options }, clientRemoval);
  }

  /**
   * Gives a client a new secret, for one that has lost its own; the old one ends at once. If the answer is lost, the same call
   * with the same `key`, a random UUID, returns the same secret.
   */
  replaceSecret(
    clientId: string,
    { key, signal }: Abortable & { readonly key?: string | undefined } = {},
  ): Promise<RotatedSecret> {
    const headers = key === undefined ? {} : { "idempotency-key": `"${key}"` };
    const path = clientPath(clientId, "/secret");
    return this.connection.requestJson({ method: "POST", path, headers, isChange: true, signal }, newSecret);
  }

  /** Hands leadership to a voter; resolves when it leads. */
  moveLeadership(to: string, options: Abortable = {}): Promise<Leadership> {
    return this.connection.requestJson(
      { method: "POST", path: "/v1/cluster/leader", json: { to }, ...options },
      leadership,
    );
  }

  /** Raises the group to the highest level that every node can follow, at once, and not after a while without trouble. */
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
