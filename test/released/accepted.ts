/**
 * Every accepted difference from the last release. What succeeded may be refused only if it lost or exposed data, or
 * misreported. Anything else is a bug, and does not belong here.
 */

interface AcceptedDifference {
  /** What the release lost, exposed or misreported. */
  readonly reason: string;
  /** The words with which CHANGELOG.md tells users, under "Before you upgrade". */
  readonly changelog: string;
  /** Patterns for the summaries of its differences. Keep them narrow, or they will hide the next break. */
  readonly matches: readonly RegExp[];
}

export const acceptedDifferences: readonly AcceptedDifference[] = [
  {
    reason: "`--after 6m delete` deleted everything older than six minutes.",
    changelog: "A bare `m` is refused",
    matches: [],
  },
  {
    reason: "A quota that was a thousand times too low evicted the trash.",
    changelog: "refuse a size such as",
    matches: [],
  },
  {
    reason: "A revert to a date deleted the files of that day.",
    changelog: "goes to the end of that day",
    matches: [],
  },
  {
    reason: "A missing terminal counted as consent.",
    changelog: "a `revert` that would delete files",
    matches: [],
  },
  {
    reason: "Newer files were overwritten.",
    changelog: "leave a file that is newer",
    matches: [],
  },
  {
    reason: "Merging two folders destroyed files.",
    changelog: "refuse to replace other content",
    matches: [],
  },
  {
    reason: "A purge destroyed the history of another file, and left the named file's own.",
    changelog: "A purge of one file",
    matches: [
      /^sequences on [\w ]+: after purge(?:File|Folder) by [\w ()]+, reading versions(?: of \w+)?: changed (?:versions|ListVersionsResult\.(?:Version|DeleteMarker))$/,
      /^manual: deposito rm -rf --forever docs\/taxes\/: no longer prints \$/,
    ],
  },
  {
    reason: "An unset variable purged or reverted all files.",
    changelog: "refuse an empty `prefix`",
    matches: [],
  },
  {
    reason: "An empty guard protected nothing.",
    changelog: "A resumable upload with an empty",
    matches: [],
  },
  {
    reason: "An application's key could manage users and publish.",
    changelog: "makes an administrator's key only with",
    matches: [],
  },
  {
    reason: "Readers could download files that were deleted before.",
    changelog: "do not reach the trash",
    matches: [
      /^sequences on [\w ]+: (?:getVersion|\w+OfVersion) by a user with the policy readonly \(open\): 200 became 403\b/,
      /^sequences on [\w ]+: (?:versions|trash|history|past|pastChanges) by a key with random rights \(refused\): 200 became 403 forbidden$/,
      /^request (?:GET \/v1\/(?:versions|past|space)\S*|s3 GET \/\{bucket\}\?versions(?: \(next page\))?), as (?:read|add): 200 became 403 /,
    ],
  },
  {
    reason: "A partial listing made sync programs delete their copies.",
    changelog: "an S3 listing of a folder above",
    matches: [
      /^sequences on [\w ]+: list(?:V1|V2|Delimited|Versions) by [\w ]+ \(refused\): 200 became 403 AccessDenied$/,
      /^request s3 GET \/\{bucket\}(?:\?versions|\?list-type)?(?: \((?:anonymous|next page)\))?, as folder: 200 became 403 AccessDenied$/,
    ],
  },
  {
    reason: "The names in a denied folder were listed.",
    changelog: "covers a folder from `--deny`",
    matches: [],
  },
  {
    reason: "A rename opened a denied folder, and left links and publications to the next owner of its name.",
    changelog: "A move that takes files out",
    matches: [],
  },
  {
    reason: "A removed administrator kept full access.",
    changelog: "who has made administrator's keys",
    matches: [],
  },
  {
    reason: "An unset variable gave a key all files.",
    changelog: "an empty `folder` of a key",
    matches: [
      /^openapi POST \/v1\/keys body\.folder has (?:pattern|default) /,
      /^request GET \/openapi\.json, [\w -]+: lost components\.schemas\.(?:NewKey\.properties\.folder\.default|(?:NewKey|NewUser|UserEdit)\.properties\.rights\.items\.\$ref)$/,
    ],
  },
  {
    reason: "A removal, which cannot be cancelled, left files short of replicas without a word.",
    changelog: "`node remove` needs `--force`",
    matches: [],
  },
  {
    reason: "Removing a dead machine removed its healthy replacement too.",
    changelog: "refuses a machine's name",
    matches: [],
  },
  {
    reason: "A policy for the local network admitted every visitor.",
    changelog: "a proxy that is not trusted",
    matches: [],
  },
  {
    reason: "An application that kept its files private on MinIO published them.",
    changelog: "has no public ACLs yet",
    matches: [
      /^sequences on [\w ]+: (?:acl|makePublic(?:OfVersion)?|grantToEveryone|publicBucketAcl) by [\w ()]+: 200 became 400 AccessControlListNotSupported$/,
      /^sequences on [\w ]+: after (?:putPublic|copyPublic|createPublicUpload) by [\w ()]+, reading public-folders: changed folders$/,
    ],
  },
  {
    reason: "It succeeded, and left files public.",
    changelog: "`mc anonymous set none` fails",
    matches: [],
  },
  {
    reason: "An old link opened the next bucket of that name.",
    changelog: "A link ends with its bucket",
    matches: [],
  },
  {
    reason: "The next folder of that name was public.",
    changelog: "`rm -r` of a published folder",
    matches: [],
  },
  {
    reason: "Guests' files became public, or were shown to other guests.",
    changelog: "A link that receives files in a public",
    matches: [/^request POST \/v1\/folder-links, [\w -]+: 201 became 409 consent-required$/],
  },
  {
    reason: "Such a policy was public by mistake.",
    changelog: "from before 0.4 whose `Principal`",
    matches: [],
  },
  {
    reason: "Such a policy allows more than it says, and nothing reported that.",
    changelog: "`policies-translated`",
    matches: [],
  },
  {
    reason: "In a script, a removal erased the backup and its history.",
    changelog: "deletes nothing on the remote",
    matches: [],
  },
  {
    reason: "Settings deleted recovery points without a question.",
    changelog: "whatever deletes recovery points",
    matches: [],
  },
  {
    reason: "The removal ended the backup, and filled the disks.",
    changelog: "whose files do not fit",
    matches: [],
  },
  {
    reason: "The root password, which applications have, erased the history.",
    changelog: "A new backup or standby is",
    matches: [],
  },
  {
    reason: "The root password led to the cluster's secrets.",
    changelog: "admits no machine",
    matches: [],
  },
  {
    reason: "A former cold folder was on no remote at all.",
    changelog: "A remote rule goes with",
    matches: [],
  },
  {
    reason: "If the backup's disk was not mounted, the backup went to the data's disk.",
    changelog: "on the data's own disk",
    matches: [],
  },
  {
    reason: "A backup from 0.8 had no history.",
    changelog: "gets 30 days of history",
    matches: [],
  },
  {
    reason: "It voided earlier backups without a question.",
    changelog: "would outdate a metadata backup",
    matches: [],
  },
  {
    reason: "A restore reopened revoked keys and unpublished folders.",
    changelog: "keeps closed the access",
    matches: [],
  },
  {
    reason: "Anybody could make an account and publish files.",
    changelog: "default to `admin`",
    matches: [],
  },
  {
    reason: "A user who was taken out of the values kept access.",
    changelog: "that leaves the values",
    matches: [],
  },
  {
    reason: "Without its disk, the server started empty and took writes.",
    changelog: "never create a store",
    matches: [],
  },
  {
    reason: "Secrets went into the journal and the container's log.",
    changelog: "a generated root key goes into",
    matches: [],
  },
  {
    reason: "A power cut there lost acknowledged files.",
    changelog: "on mergerfs, FAT or exFAT is refused",
    matches: [],
  },
  {
    reason: "Each request and job had to allow for ten levels.",
    changelog: "a store converts its metadata before it serves",
    matches: [/^(openapi|library) .* has lost the value "?old-level"?$/],
  },
  {
    reason: "The clients had a second path for each older server.",
    changelog: "need a server of 0.10.0 or later",
    matches: [/^library .* has lost the value old-node$/],
  },
  {
    reason: "A pipe hid authors, totals and warnings.",
    changelog: "text in a pipe too",
    matches: [],
  },
  {
    reason: "The manual showed only their replacements.",
    changelog: "Three options are gone",
    matches: [/^command deposito .* --(former|patience|authors) is gone$/],
  },
  {
    reason: "The manual showed only their replacements.",
    changelog: "deprecated names are gone",
    matches: [
      /^library type (Together|GroupLevel|MadeKey|DepositAnswerJson|BrokenAttempt|Publishing) is gone$/,
      /^library .*\.(limitMs|silenceMs|inParts|onBegun|isAskedFirst|together|heldFiles|sampleLeftBehind) is gone$/,
    ],
  },
  {
    reason: "An uploader kept files with fewer replicas than their folder's owner believed.",
    changelog: "cannot store fewer replicas than",
    matches: [],
  },
  {
    reason: "A count that was once explicit never followed a rule again, and stayed below it unseen.",
    changelog: "is a number or `auto`",
    matches: [
      /^request GET \/openapi\.json, [\w -]+: lost components\.schemas\.EditRequest\.properties\.replicas\.type$/,
    ],
  },
  {
    reason: "The exit code said that a retry might succeed, so scripts repeated the command for ever.",
    changelog: "full quota or full disks exits with 10",
    matches: [],
  },
  {
    reason: "An empty bucket was called full.",
    changelog: "is the problem `quota-too-small`",
    matches: [],
  },
  {
    reason: "A wide kind accepted losses that the operator had not seen.",
    changelog: "no longer takes `unsupported`",
    matches: [],
  },
  {
    reason: "An encoding was guessed.",
    changelog: "must be UTF-8",
    matches: [],
  },
  {
    reason: "A guard was ignored.",
    changelog: "refuse conditional headers",
    matches: [
      /^request (POST|PUT|PATCH|DELETE) \/v1\/(clients|cluster)\S*, with header if-[a-z-]+: .* became 400 invalid-header$/,
    ],
  },
  {
    reason: "The rule deletes no object, and only programs for 0.6.0 put it.",
    changelog: "no longer reads back the inherited rule",
    matches: [],
  },
  {
    reason: "A trial restore took the running server's other stores.",
    changelog: "A restore from a mirror, or from a backup",
    matches: [],
  },
  {
    reason: "After a take-over, deleted files stayed for ever, and mirrors filled up.",
    changelog: "are deleted at the end of the history",
    matches: [],
  },
  {
    reason: "A clone took its original's store.",
    changelog: "asks before it takes a store",
    matches: [],
  },
  {
    reason: "A restore from the mirror gave another state than the status named.",
    changelog: "was rolled back or cloned does not write",
    matches: [],
  },
  {
    reason: "Below level 11, a mirror cannot tell its server from a clone.",
    changelog: "Mirrors get no new points",
    matches: [],
  },
  {
    reason: "Once a damaged point had expired, nothing told of the loss.",
    changelog: "[Lost history]",
    matches: [],
  },
  {
    reason: "A mirror that could not serve a restore counted as a sound copy.",
    changelog: "own disk or machine is a warning",
    matches: [],
  },
  {
    reason: "A check passed although a restore would have failed, or given another state.",
    changelog: "also exits with 7",
    matches: [],
  },
  {
    reason: "The command had branches for versions of Node.js that few tests ran on.",
    changelog: "require Node.js 26",
    matches: [],
  },
];
