/**
 * Decides which page of the manual a message leads to. A *reference* is a path in the repository, perhaps with a
 * heading's anchor: `docs/how-to/recovery.md#merge-stores`. The build uses this file too (scripts/manual-pages.ts).
 */

/** The pages of the refusals that `explain-error.ts` knows by their cause. */
export const causePages: Readonly<Record<string, string>> = {
  locked: "docs/reference/s3.md#object-lock",
  held: "docs/reference/s3.md#object-lock",
  needsToken: "docs/how-to/backup.md#protect-the-backup",
  secretRule: "docs/how-to/secrets.md#keys-that-you-choose",
  nameRule: "docs/how-to/secrets.md#keys-that-you-choose",
  publicBlock: "docs/how-to/public-files.md#block-public-access",
  needsUpgrade: "docs/reference/upgrade.md#cluster-level",
  needsBackup: "docs/how-to/backup.md#add-a-remote",
  hasBackup: "docs/how-to/mirrors.md",
  hasMirrors: "docs/how-to/mirrors.md#change-the-backup",
  policyStays: "docs/reference/access.md#rename-or-delete-a-folder-that-has-a-deny",
  bucketQuota: "docs/reference/rules.md#quota",
  noPolicy: "docs/how-to/single-sign-on.md#rights",
  personDisabled: "docs/how-to/single-sign-on.md#people-from-a-provider",
};

const receiveFiles = "docs/how-to/public-files.md#receive-files";
const renameFolder = "docs/reference/rules.md#rename-a-folder-that-has-rules";
const removeNode = "docs/how-to/nodes.md#remove-a-node";
const removeRemote = "docs/how-to/backup.md#remove-a-remote";

/** The pages of a request's consequences, by their codes. */
export const consequencePages: Readonly<Record<string, string>> = {
  "keys-stay": "docs/reference/access.md#keys-that-an-administrator-made",
  "uploads-public": receiveFiles,
  "publishes-uploads": receiveFiles,
  "uploads-shown": receiveFiles,
  "link-shows-uploads": receiveFiles,
  "files-replaced": renameFolder,
  "denial-left": "docs/reference/access.md#rename-or-delete-a-folder-that-has-a-deny",
  "moved-under-link": "docs/how-to/public-files.md#share-a-folder",
  "undeleted-in-open": "docs/reference/rules.md#undelete",
  "links-ended": "docs/how-to/public-files.md#share-a-folder",
  "deleted-earlier": renameFolder,
  "publication-stays": renameFolder,
  "files-stay-short": removeNode,
  "machines-needed": removeNode,
  "standby-ended": "docs/how-to/mirrors.md#change-the-backup",
  "backups-outdated": "docs/how-to/encryption.md#earlier-backups",
  "folder-shares-disk": "docs/how-to/backup-to-a-folder.md#limits",
  "store-taken": "docs/how-to/mirrors.md#clones-and-rollbacks",
  "points-deleted": "docs/how-to/backup.md#history",
  "points-lose-files": "docs/how-to/cold-storage.md#several-remotes",
  "cold-files-released": removeRemote,
  "nodes-may-fill": removeRemote,
};

/** `docs` is also a common name for a bucket, so only the manual's own folders count. The internals are not served. */
const page = String.raw`docs/(?:problems|metrics|(?:guide|how-to|reference)/[\w-]+)\.md`;

/** `docs/problems.md#disk-full`, or `"Merge stores" in docs/how-to/recovery.md`, which is "em" in Portuguese. */
const mention = new RegExp(
  String.raw`(?:["“](?<heading>[^"“”]+)["”],? (?:in|em) )?(?<path>\b${page}(?:#[\w-]+)?)`,
  "g",
);

interface MessagePart {
  readonly text: string;
  /** Set if `text` names a page of the manual. */
  readonly reference?: string;
}

/** Splits a message at the places where it names a page of the manual. */
export function messageParts(message: string): readonly MessagePart[] {
  const parts: MessagePart[] = [];
  let end = 0;
  for (const { 0: text, index, groups: { heading, path = "" } = {} } of message.matchAll(mention)) {
    const reference = heading === undefined ? path : `${path}#${anchorOf(heading)}`;
    parts.push({ text: message.slice(end, index) }, { text, reference });
    end = index + text.length;
  }
  return [...parts, { text: message.slice(end) }];
}

/** The anchor that GitHub gives a heading, so that the same links work there and on a node. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");
}

/** The address under `/console/`: `docs/how-to/nodes.md#hardware` is at `manual.how-to.nodes.html#hardware`. */
export function manualAddress(reference: string): string {
  return reference
    .replace(/^docs/, "manual")
    .replaceAll("/", ".")
    .replace(/\.md(?=#|$)/, ".html");
}
