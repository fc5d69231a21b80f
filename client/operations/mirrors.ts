/** Implements `operator.mirrors`: adds, changes, promotes and removes the copies of the backup. */

import type { Abortable, Connection } from "../connection/connection.ts";
import type {
  AddedMirror,
  AddMirrorRequest,
  MirrorEdit,
  MirrorJson,
  MirrorList,
  MirrorProgress,
  PromotionRequest,
} from "../wire/mirrors.ts";

const path = "/v1/cluster/mirrors";
const pathOf = (name: string, suffix = "") => `${path}/${encodeURIComponent(name)}${suffix}`;
const mirror = { name: "string", state: "string" } as const;

/**
 * The backup's mirrors, for operators. `cluster().mirrors` has their state. The methods of `remotes` take a mirror's
 * name too, except those that make or forget backups.
 */
export class Mirrors {
  readonly #connection: Connection;

  /** @internal */
  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Adds a mirror, once the cluster has written, read and deleted an object there. The leader then fills it. */
  add(request: AddMirrorRequest, options: Abortable = {}): Promise<AddedMirror> {
    const call = { method: "POST", path, json: request, isChange: true, ...options };
    return this.#connection.requestJson<AddedMirror>(call, mirror);
  }

  async list(options: Abortable = {}): Promise<readonly MirrorJson[]> {
    const call = { method: "GET", path, ...options };
    return (await this.#connection.requestJson<MirrorList>(call, { mirrors: "list" })).mirrors;
  }

  /** Changes a mirror. New credentials and a new address are tried first. Omitted fields stay unchanged. */
  set(name: string, edit: MirrorEdit, options: Abortable = {}): Promise<MirrorJson> {
    const call = { method: "PATCH", path: pathOf(name), json: edit, isChange: true, ...options };
    return this.#connection.requestJson<MirrorJson>(call, mirror);
  }

  /** Forgets a mirror, whose store keeps a whole backup. With `deleteObjects`, the leader empties it first. */
  remove(
    name: string,
    { deleteObjects = false, signal }: Abortable & { readonly deleteObjects?: boolean | undefined } = {},
  ): Promise<MirrorProgress> {
    const call = { method: "DELETE", path: pathOf(name, `?deleteObjects=${deleteObjects}`), isChange: true, signal };
    return this.#connection.requestJson<MirrorProgress>(call, { name: "string" });
  }

  /** Starts to make the mirror the backup, and the backup a mirror. It can be repeated, also after it is done. */
  promote(name: string, { signal, ...json }: Abortable & PromotionRequest = {}): Promise<MirrorProgress> {
    const call = { method: "POST", path: pathOf(name, "/promote"), json, isChange: true, signal };
    return this.#connection.requestJson<MirrorProgress>(call, { name: "string" });
  }

  /** Stops a promotion or an emptying. */
  cancel(name: string, options: Abortable = {}): Promise<MirrorJson> {
    const call = { method: "POST", path: pathOf(name, "/cancel"), isChange: true, ...options };
    return this.#connection.requestJson<MirrorJson>(call, mirror);
  }
}
