/**
 * Encodes and reads publications: the settings that open a client's folder to anonymous readers under a public name. A
 * public name belongs to only one client.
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
import { choice, repeated, verbatim } from "../codec/layouts.ts";
import {
  type Definitions,
  fieldsWithExtrasOf,
  OptionalFields,
  type OrNull,
  orNull,
  patchFolderList,
} from "../codec/optional-fields.ts";
import { featureLevels } from "../model/level.ts";
import { maxAttributeLength, maxPolicyBytes } from "../model/limits.ts";
import { maxNameBytes, type PublicName } from "../model/names.ts";
import type { CatalogView } from "../model/types.ts";
import { publicationsKey, publicNameKey } from "./keys.ts";

/** What anonymous readers may do in a folder. File names and prefixes are relative to the folder. */
export interface PublicationSettings {
  readonly name: PublicName;
  /** The files that everyone may read, as patterns with `*` and `?` (`base/pattern-set.ts`). */
  readonly reads?: readonly string[] | undefined;
  /** Everyone may read the files that have the `isPublic` attribute. */
  readonly readsMarked?: true | undefined;
  /** The prefixes that everyone may list. */
  readonly lists?: readonly string[] | undefined;
  /** The bucket's S3 ACL allows everyone to list all names. */
  readonly isListedByAcl?: true | undefined;
  /** The file served for a folder, such as `index.html`. */
  readonly indexPage?: string | undefined;
  /** The file served when the requested file does not exist, such as `404.html`. */
  readonly errorPage?: string | undefined;
  /** The original text of the S3 bucket policy that `reads` and `lists` express. */
  readonly policy?: string | undefined;
  /** The bucket's `Folder.policy` decides, and `reads` and `lists` only bound what it may allow. */
  readonly byPolicy?: "reads" | "writes" | undefined;
  /** The names of the bucket's S3 Block Public Access settings that are turned on. */
  readonly blocks?: readonly string[] | undefined;
}
export interface Publication extends PublicationSettings {
  /** Ends with `/`. */
  readonly folder: string;
}
/** A patch in which null removes a field. Removing `name` unpublishes the folder. */
export type PublicationChange = OrNull<PublicationSettings>;

const namePattern = /^(?!\d+\.\d+\.\d+\.\d+$)(?!.*(?:\.\.|-\.|\.-))[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/** Returns undefined if the text is not valid as a public name or a bucket name. */
export function parsePublicName(text: string): PublicName | undefined {
  return namePattern.test(text) ? (text as PublicName) : undefined;
}

const level = featureLevels.publications;
const flag = { level, write: (value: true) => value, read: flagOf } as const;
const prefixes = { level, ...repeated(verbatim((value) => textOf(value, maxNameBytes))) } as const;
const text = (maxLength: number) => ({ level, ...verbatim((value) => textOf(value, maxLength)) });
/** Level 3 knows only one `*` in a pattern, and would let the wrong files be read. */
const levelOfReads = (reads: readonly string[] | null) =>
  reads?.some((pattern) => pattern.includes("?") || pattern.split("*").length > 2) === true ? 4 : level;
const levelOfPolicy = (policy: string | null) => ((policy?.length ?? 0) > maxAttributeLength ? 4 : level);
const definitions: Definitions<PublicationSettings> = {
  name: { number: 1, level, ...verbatim(publicNameOf) },
  reads: { number: 2, ...prefixes, level: levelOfReads },
  lists: { number: 3, ...prefixes },
  isListedByAcl: { number: 4, ...flag },
  indexPage: { number: 5, ...text(maxNameBytes) },
  errorPage: { number: 6, ...text(maxNameBytes) },
  policy: { number: 7, ...text(maxPolicyBytes), level: levelOfPolicy },
  readsMarked: { number: 8, ...flag },
  blocks: { number: 10, ...prefixes }, // commands use number 9 for another field
  byPolicy: { number: 13, level: featureLevels.exactPolicies, ...choice(["reads", "writes"] as const) }, // and 11 and 12
};
export const publicationFields = new OptionalFields(definitions);
/** The same fields in a command, where each may also be null. */
export const publicationChangeFields = orNull(definitions);

const decodeCache = new DecodeCache<readonly Publication[]>();

/** Reads a client's publications, sorted by folder. @throws {DepositoError} `catalog-damaged` */
export function readPublications(view: CatalogView, clientId: ClientId): readonly Publication[] {
  const value = view.get(publicationsKey(clientId));
  return value === undefined ? [] : decodeCache.getOrDecode(value, () => decodePublications(value));
}

/** Returns the client that owns a public name. @throws {DepositoError} `catalog-damaged` */
export function readPublicNameOwner(view: CatalogView, name: PublicName): ClientId | undefined {
  return readPublicName(view, name)?.clientId;
}

export interface PublicNameRow {
  readonly clientId: ClientId;
  /** Undefined in a row written at level 3. */
  readonly folder: string | undefined;
}

/** @throws {DepositoError} `catalog-damaged` */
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

/**
 * Applies a change to one folder's publication. A publication that exposes nothing is dropped, which frees its name.
 */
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
