/** The cluster's keys on one node: the catalog's row, opened with the operator's keys that the node was started with. */

import { DepositoError } from "../base/errors.ts";
import type { CatalogView } from "../catalog/model/types.ts";
import { readClusterKeys, type WrappedKey } from "../catalog/tables/cluster-keys.ts";
import { FileKey } from "./file-key.ts";
import { labelText, type OperatorKey } from "./operator-key.ts";
import type { ClusterKeys } from "./types.ts";

const setUpAdvice =
  "this server has no encryption key: add the line DEPOSITO_ENCRYPTION_KEY=NAME:BASE64 to the environment of every " +
  "server, and restart them. deposito encryption generate prints such a line";

export class Keyring implements ClusterKeys {
  /** The node's own key, and during a rotation the other one after it. */
  readonly #operatorKeys: readonly OperatorKey[];
  readonly #obstacle: () => string | undefined;
  readonly #catalog: () => CatalogView;
  #opened: { readonly revision: number; readonly keys: readonly FileKey[] } = { revision: 0, keys: [] };

  /** `obstacle` says why this node has no key for new files, if it has none. */
  constructor(
    catalog: () => CatalogView,
    operatorKeys: readonly OperatorKey[],
    obstacle: () => string | undefined = () => undefined,
  ) {
    this.#obstacle = obstacle;
    this.#catalog = catalog;
    this.#operatorKeys = operatorKeys;
  }

  get name(): string | undefined {
    return (this.#operatorKeys[0] ?? this.#wrapped().at(-1)?.wraps.at(-1))?.name;
  }

  all(): readonly FileKey[] {
    if (this.#operatorKeys.length === 0) return this.#opened.keys;
    const { revision, keys } = readClusterKeys(this.#catalog());
    if (revision !== this.#opened.revision) {
      const opened = keys.map((key) => this.unwrap(key)).filter((bytes) => bytes !== undefined);
      this.#opened = { revision, keys: opened.map((bytes) => new FileKey(bytes)) };
    }
    return this.#opened.keys;
  }

  current(): FileKey {
    const wrapped = this.#wrapped().at(-1);
    if (wrapped !== undefined) return this.require(wrapped.id);
    const obstacle = this.#operatorKeys.length === 0 ? setUpAdvice : this.#obstacle();
    if (obstacle !== undefined) throw new DepositoError("encryption-not-set-up", obstacle);
    // The row is on its way: a node is about to write it, or this catalog is behind. The code asks for a retry.
    throw new DepositoError("no-quorum", "the cluster's encryption key is being set up: try again");
  }

  require(keyId: string): FileKey {
    const key = this.all().find(({ id }) => id === keyId);
    if (key !== undefined) return key;
    const wrapped = this.#wrapped().find(({ id }) => id === keyId);
    if (wrapped === undefined) throw new DepositoError("encryption-key-missing", "this node lacks the encryption key");
    const earlier = `this needs an earlier encryption key: restart a node with ${wantedText(wrapped)} in DEPOSITO_OTHER_ENCRYPTION_KEY`;
    throw new DepositoError("encryption-key-missing", this.#obstacle() ?? earlier);
  }

  /** The bytes of a cluster's key, if one of this node's keys opens it. */
  unwrap(wrapped: WrappedKey): Buffer | undefined {
    return this.#operatorKeys.map((key) => key.unwrap(wrapped)).find((bytes) => bytes !== undefined);
  }

  #wrapped(): readonly WrappedKey[] {
    return readClusterKeys(this.#catalog()).keys;
  }
}

/** Names the operator's keys that open a key of the cluster. */
export function wantedText({ wraps }: WrappedKey): string {
  return wraps.map(labelText).join(" or ");
}
