/** Who may do what in the reference model. */
import { type Actor, type BucketName, bucketOf, folders, keyFolders, type PublicFolder, type Step } from "./steps.ts";
import { canAccess, refuseIf, type Store } from "./store.ts";

const adderOperations: readonly string[] = [
  "put",
  "s3Put",
  "copy",
  "s3Copy",
  "edit",
  "acl",
  "tag",
  "hold",
  "retain",
  "move",
  "createUpload",
  "uploadPart",
  "completeUpload",
  "abortUpload",
];

/** A key for folders sees their buckets, even if nobody has created them. */
export function seesBucket(store: Store, by: Actor, bucket: BucketName): boolean {
  return store.exists(bucket) || (keyFolders[by]?.some((folder) => bucketOf(folder) === bucket) ?? false);
}

/** @throws {Refusal} `rights`, or `idle` if the request may also be accepted without effect */
export function authorize(store: Store, step: Step, by: Actor): void {
  if (by === "owner") return;
  // A key that may not change rules is told that they stay.
  refuseIf(step.operation === "rename" && by !== "anonymous", "idle");
  if ("bucket" in step) return authorizeForBucket(store, step, by);
  // To a key for folders, anything outside them appears not to exist.
  refuseIf(step.operation === "revertFile" && !canAccess(by, step.name), "idle");
  if ((step.operation === "revertFolder" || step.operation === "purgeFolder") && !canAccess(by, step.folder))
    refuseIf(
      keyFolders[by]?.every((folder) => !folder.startsWith(step.folder)),
      "rights",
    );
  refuseIf(step.operation === "purgeVersions" && !canAccess(by, step.folder), "rights");
  const isFileOperation = "name" in step || ["revertFolder", "purgeFolder", "purgeVersions"].includes(step.operation);
  refuseIf(by === "anonymous" || !isFileOperation, "rights");
  // A request about a folder that is wholly outside the key's is not answered as done.
  if ("folder" in step)
    refuseIf(!canAccess(by, step.folder) && !keyFolders[by]?.some((own) => own.startsWith(step.folder)), "rights");
  // Programs request a public ACL even if a policy already makes the object public. A restricted key then sets no ACL.
  if ("public" in step) {
    const name = "to" in step ? step.to : step.name;
    const isDropped = step.operation !== "acl" && store.isBlocked(name, "IgnorePublicAcls");
    refuseIf(!isDropped && !store.isPublished(`${bucketOf(name)}/`, name), "rights");
  }
  refuseIf(("name" in step && !canAccess(by, step.name)) || ("to" in step && !canAccess(by, step.to)), "rights");
  refuseIf(by === "adder" && !adderOperations.includes(step.operation), "rights");
}

function authorizeForBucket(store: Store, step: Extract<Step, { bucket: BucketName }>, by: Actor): void {
  const { bucket } = step;
  const { published, uploads } = store.state;
  const settings = store.bucket(bucket);
  const isWhole = by !== "anonymous" && canAccess(by, `${bucket}/`);
  if (step.operation === "createBucket") {
    // Programs create their bucket at every start. A key for a part of a missing bucket is told that it exists.
    refuseIf(isWhole ? store.exists(bucket) : seesBucket(store, by, bucket), "idle");
    return refuseIf(!isWhole || step.lock, "rights");
  }
  if (step.operation === "policy") refuseIf((step.pattern ?? published[`${bucket}/`]) === undefined, "idle");
  if (step.operation === "bucketEncryption")
    refuseIf(!(step.encryption ?? store.state.rules[`${bucket}/`].encryption), "idle");
  if (step.operation === "block") refuseIf((step.blocks ?? settings.blocks) === undefined, "idle");
  refuseIf(!isWhole || by === "adder", "rights");
  const inside = folders.filter((folder) => bucketOf(folder) === bucket);
  const isPublic = settings.hasAcls ?? inside.some((folder) => published[folder as PublicFolder] !== undefined);
  if (step.operation === "block" || step.operation === "ownership") return refuseIf(isPublic, "rights");
  if (step.operation === "versioning") return refuseIf(step.status === "Enabled" || settings.versioned, "rights");
  refuseIf(step.operation !== "deleteBucket" || isPublic || settings.versioned || store.hasRules(bucket), "rights");
  refuseIf(settings.quota !== undefined, "rights");
  const others = uploads.filter((upload) => upload.outcome === undefined && upload.by !== by);
  refuseIf(
    others.some(({ name }) => bucketOf(name) === bucket),
    "another key's upload",
  );
}
