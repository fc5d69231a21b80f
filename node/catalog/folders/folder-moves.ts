/** The rows of the folder moves that are under way. `service/folders/folder-moves.ts` carries them out. */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { decodeFields, encodeFields, type Fields, idOf, textOf, uuidField } from "../codec/fields.ts";
import { bool, type Field, type Layout, logIndex, optional, rowOf, verbatim } from "../codec/layouts.ts";
import { maxNameBytes } from "../model/names.ts";
import { provenByField, type SecretFingerprint } from "../model/secret-fingerprint.ts";
import type { CatalogReader, CatalogView } from "../model/types.ts";
import type { KeyId } from "../tables/access-keys.ts";
import { folderMoveKey, folderMoveRange } from "../tables/keys.ts";

export interface MoveOrder {
  readonly clientId: ClientId;
  /** Both end with `/`. */
  readonly from: string;
  readonly to: string;
  /** The files are moved with this key's rights, and only while it keeps this secret. */
  readonly keyId: KeyId;
  readonly secret: SecretFingerprint | undefined;
  /** If the move was requested in a session: that session's limits on the key's rights, as JSON. */
  readonly sessionLimits: string | undefined;
  readonly mayReplace: boolean;
  /**
   * The log index at which the move's consequences were checked. A file under `to` is replaced only if neither it nor
   * the moved file has changed since.
   */
  readonly checkedAt: LogIndex;
}

export interface FolderMove extends MoveOrder {
  /** The log index that started the move, which tells it from a later move of the same folder. */
  readonly since: LogIndex;
  /** The last name that was tried. Empty at first. */
  readonly after: string;
}

export const maxSessionLimitsLength = 65_536;

const id: Field<ClientId> = { write: uuidField, read: idOf };
const name = verbatim((value) => textOf(value, maxNameBytes));

export const moveOrderLayout: Layout<MoveOrder> = {
  clientId: id,
  from: name,
  to: name,
  keyId: id,
  secret: optional(provenByField),
  sessionLimits: optional(verbatim((value) => textOf(value, maxSessionLimitsLength))),
  mayReplace: bool,
  checkedAt: logIndex,
};
const row = rowOf<FolderMove>({ ...moveOrderLayout, since: logIndex, after: name });

export function encodeFolderMove(move: FolderMove): Uint8Array {
  return encodeFields(row.write(move) as Fields);
}

function decodeFolderMove(value: Uint8Array): FolderMove {
  return decodeFields(value, "catalog-damaged", "a folder's move", row.read);
}

/** @throws {DepositoError} `catalog-damaged` */
export function readFolderMove(view: CatalogView, clientId: ClientId, from: string): FolderMove | undefined {
  const value = view.get(folderMoveKey(clientId, from));
  return value && decodeFolderMove(value);
}

/** The moves of one client, or of all. */
export async function readFolderMoves(
  catalog: CatalogReader,
  limit: number,
  clientId?: ClientId,
): Promise<readonly FolderMove[]> {
  return (await catalog.range({ ...folderMoveRange(clientId), limit })).map(({ value }) => decodeFolderMove(value));
}
