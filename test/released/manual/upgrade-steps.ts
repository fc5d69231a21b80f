/** What "Before you upgrade" in CHANGELOG.md tells the owner of a script from an earlier manual to change. */

const steps: readonly (readonly [RegExp, string])[] = [
  // In the tests, /mnt/usb is on the data's own disk.
  [/remote add \w+ \/mnt\/usb\/backup/g, "$& --force"],
  // The page has shared photos/ before, so its guests would see the uploads.
  [/share photos\/inbox\/ --upload/g, "$& --force"],
  // The move takes the files out of a folder that a policy denies.
  [/mv docs\/taxes\/ taxes\//g, "$& --force"],
  // An S3 listing of a folder above a denied one is refused.
  [/s3 200 (docs|'docs\?versions=');(?: exits 1)? shows taxes[\w./]*/g, "s3 403 $1"],
];

export function upgraded(script: string): string {
  return steps.reduce((text, [from, to]) => text.replaceAll(from, to), script);
}
