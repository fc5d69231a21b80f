/**
 * The folders that clients show to everyone, each under a public name, which only one client has.
 *
 *   2A clientId      [[folder, its publication], …]     up to level 3; later it is part of each folder's row
 *   2C public name   clientId, and from level 4 on the folder
 */
import type { ClientId } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import {
  decodeFields,
  encodeFields,
  fieldsOf,
  flagOf,
  idOf,
  listOf,
  malformed,
  textOf,
  uuidField,
} from "../codec/fields.ts";
import { repeated, verbatim } from "../codec/layouts.ts";
import {
  type Definitions,
  fieldsWithExtrasOf,
  OptionalFields,
  type OrNull,
  orNull,
  patchFolderList,
} from "../codec/optional-fields.ts";
import { maxAttributeLength } from "../model/limits.ts";
import { maxNameBytes, type PublicName } from "../model/names.ts";
import type { CatalogView } from "../model/types.ts";
import { publicationsKey, publicNameKey } from "./keys.ts";

/** What everyone may do in a folder. The names in it are without the folder's own. */
export interface PublicationSettings {
  readonly name: PublicName;
  /** The files that everyone may read, as patterns with at most one `*`. */
  readonly reads?: readonly string[] | undefined;
  /** Everyone may read the files that are public by themselves. */
  readonly readsMarked?: true | undefined;
  /** What the names begin with that everyone may list. */
  readonly lists?: readonly string[] | undefined;
  /** All names may be listed, since S3's ACL of the bucket says so. */
  readonly isListedByAcl?: true | undefined;
  /** What is shown of a folder, such as `index.html`. */
  readonly indexPage?: string | undefined;
  /** What is shown where there is no file, such as `404.html`. */
  readonly errorPage?: string | undefined;
  /** S3's bucket policy that says what `reads` and `lists` do, as it was written. */
  readonly policy?: string | undefined;
  /** What S3's settings of the bucket keep from being public, by their names. */
  readonly blocks?: readonly string[] | undefined;
}
export interface Publication extends PublicationSettings {
  /** With `/` at its end. */
  readonly folder: string;
}
/** Without a name the folder is not public any more. */
export type PublicationChange = OrNull<PublicationSettings>;

const namePattern = /^(?!\d+\.\d+\.\d+\.\d+$)(?!.*(?:\.\.|-\.|\.-))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Undefined: it cannot be a public name, nor the name of a bucket. */
export function parsePublicName(text: string): PublicName | undefined {
  return namePattern.test(text) ? (text as PublicName) : undefined;
}

const level = 3;
const flag = { level, write: (value: true) => value, read: flagOf } as const;
const prefixes = { level, ...repeated(verbatim((value) => textOf(value, maxNameBytes))) } as const;
const text = (maxLength: number) => ({ level, ...verbatim((value) => textOf(value, maxLength)) });
const definitions: Definitions<PublicationSettings> = {
  name: { number: 1, level, ...verbatim(publicNameOf) },
  reads: { number: 2, ...prefixes },
  lists: { number: 3, ...prefixes },
  isListedByAcl: { number: 4, ...flag },
  indexPage: { number: 5, ...text(maxNameBytes) },
  errorPage: { number: 6, ...text(maxNameBytes) },
  policy: { number: 7, ...text(maxAttributeLength) },
  readsMarked: { number: 8, ...flag },
  blocks: { number: 10, ...prefixes }, // a command has another field 9
};
export const publicationFields = new OptionalFields(definitions);
/** As a command has them. */
export const publicationChangeFields = orNull(definitions);

const decodeCache = new DecodeCache<readonly Publication[]>();

/** Those of a client, in the order of their folders. @throws {DepositoError} `catalog-damaged` */
export function readPublications(view: CatalogView, clientId: ClientId): readonly Publication[] {
  const value = view.get(publicationsKey(clientId));
  return value === undefined ? [] : decodeCache.getOrDecode(value, () => decodePublications(value));
}

/** Whose folder has a public name. @throws likewise */
export function readPublicNameOwner(view: CatalogView, name: PublicName): ClientId | undefined {
  return readPublicName(view, name)?.clientId;
}

export interface PublicNameRow {
  readonly clientId: ClientId;
  /** Undefined in a row of level 3. */
  readonly folder: string | undefined;
}

/** @throws likewise */
export function readPublicName(view: CatalogView, name: PublicName): PublicNameRow | undefined {
  const value = view.get(publicNameKey(name));
  if (value === undefined) return undefined;
  return decodeFields(value, "catalog-damaged", "a public name", (fields) => {
    const [id, folder] = fieldsWithExtrasOf(fields, 1);
    return { clientId: idOf(id), folder: folder === undefined ? undefined : textOf(folder, maxNameBytes) };
  });
}

export function encodePublicName(clientId: ClientId, folder: string): Uint8Array {
  return encodeFields([uuidField(clientId), folder]);
}

export function encodePublications(publications: readonly Publication[]): Uint8Array {
  return encodeFields(publications.map((entry) => [entry.folder, publicationFields.list(entry)]));
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodePublications(value: Uint8Array): readonly Publication[] {
  return decodeFields(value, "catalog-damaged", "the public folders of a client", (list) =>
    listOf(list).map((entry) => {
      const [folder, encoded] = fieldsOf(entry, 2);
      return { folder: textOf(folder, maxNameBytes), ...publicationFields.readList(encoded) };
    }),
  );
}

/** `publications` with the change of one folder. Where nothing is public any more, its name is free again. */
export function patchPublications(
  publications: readonly Publication[],
  folder: string,
  change: PublicationChange,
): readonly Publication[] {
  return patchFolderList(publications, folder, change, ({ folder: _, name, blocks: __, ...rest }) => {
    return name !== undefined && Object.keys(rest).length > 0;
  });
}

export function publicNameOf(value: unknown): PublicName {
  const name = parsePublicName(textOf(value, maxNameBytes));
  if (name === undefined) throw malformed("a public name", value);
  return name;
}
