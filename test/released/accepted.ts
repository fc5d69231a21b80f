/**
 * Every accepted difference from a release. What succeeded may be refused only if it lost or exposed data, or
 * misreported. Anything else is a bug, and does not belong here.
 */

import type { Release } from "./builds.ts";

interface AcceptedDifference {
  /** The releases that behaved otherwise. */
  readonly from: readonly Release[];
  /** What the release lost, exposed or misreported. */
  readonly reason: string;
  /** The words with which CHANGELOG.md tells users. For the last release, they are under "Before you upgrade". */
  readonly changelog: string;
  /** Patterns for the summaries of its differences. Keep them narrow, or they will hide the next break. */
  readonly matches: readonly RegExp[];
}

/** The unsafe defaults that 0.11.0 ends. */
const upTo10: readonly Release[] = ["0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0"];
const unsafeDefaults: readonly AcceptedDifference[] = [
  {
    from: upTo10,
    reason: "`--after 6m delete` deleted everything older than six minutes.",
    changelog: "A bare `m` is refused",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A quota that was a thousand times too low evicted the trash.",
    changelog: "refuse a size such as",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A revert to a date deleted the files of that day.",
    changelog: "goes to the end of that day",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A missing terminal counted as consent.",
    changelog: "a `revert` that would delete files",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Newer files were overwritten.",
    changelog: "leave a file that is newer",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Merging two folders destroyed files.",
    changelog: "refuse to replace other content",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A purge destroyed the history of another file, and left the named file's own.",
    changelog: "A purge of one file",
    matches: [
      /^sequences on [\w ]+: after purge(?:File|Folder) by [\w ()]+, reading versions(?: of \w+)?: changed (?:versions|ListVersionsResult\.(?:Version|DeleteMarker))$/,
      /^manual: deposito rm -rf --forever docs\/taxes\/: no longer prints \$/,
    ],
  },
  {
    from: upTo10,
    reason: "An unset variable purged or reverted all files.",
    changelog: "refuse an empty `prefix`",
    matches: [],
  },
  {
    from: upTo10,
    reason: "An empty guard protected nothing.",
    changelog: "A resumable upload with an empty",
    matches: [],
  },
  {
    from: upTo10,
    reason: "An application's key could manage users and publish.",
    changelog: "makes an administrator's key only with",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Readers could download files that were deleted before.",
    changelog: "do not reach the trash",
    matches: [
      /^sequences on [\w ]+: (?:getVersion|\w+OfVersion) by a user with the policy readonly \(open\): 200 became 403\b/,
      /^sequences on [\w ]+: (?:versions|trash|history|past|pastChanges) by a key with random rights \(refused\): 200 became 403 forbidden$/,

      /^library .*\.sampleLeftBehind is gone$/,
      /^request (?:GET \/v1\/(?:versions|past)\S*|s3 GET \/\{bucket\}\?versions(?: \(next page\))?), as (?:read|add): 200 became 403 /,
    ],
  },
  {
    from: upTo10,
    reason: "A partial listing made sync programs delete their copies.",
    changelog: "an S3 listing of a folder above",
    matches: [
      /^sequences on [\w ]+: list(?:V1|V2|Delimited|Versions) by [\w ]+ \(refused\): 200 became 403 AccessDenied$/,
      /^request s3 GET \/\{bucket\}(?:\?versions| \(anonymous\))?, as folder: 200 became 403 AccessDenied$/,
    ],
  },
  {
    from: upTo10,
    reason: "The names in a denied folder were listed.",
    changelog: "covers a folder from `--deny`",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A rename opened a denied folder, and left links and publications to the next owner of its name.",
    changelog: "A move that takes files out",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A removed administrator kept full access.",
    changelog: "who has made administrator's keys",
    matches: [],
  },
  {
    from: upTo10,
    reason: "An unset variable gave a key all files.",
    changelog: "an empty `folder` of a key",
    matches: [
      /^openapi POST \/v1\/keys body\.folder has (?:pattern|default) /,
      /^request GET \/openapi\.json, [\w -]+: lost components\.schemas\.(?:NewKey\.properties\.folder\.default|(?:NewKey|NewUser|UserEdit)\.properties\.rights\.items\.\$ref)$/,
    ],
  },
  {
    from: upTo10,
    reason: "A policy for the local network admitted every visitor.",
    changelog: "a proxy that is not trusted",
    matches: [],
  },
  {
    from: upTo10,
    reason: "An application that kept its files private on MinIO published them.",
    changelog: "has no public ACLs yet",
    matches: [
      /^sequences on [\w ]+: (?:acl|makePublic(?:OfVersion)?|grantToEveryone|publicBucketAcl) by [\w ()]+: 200 became 400 AccessControlListNotSupported$/,
      /^sequences on [\w ]+: after (?:putPublic|copyPublic|createPublicUpload) by [\w ()]+, reading public-folders: changed folders$/,
    ],
  },
  {
    from: upTo10,
    reason: "It succeeded, and left files public.",
    changelog: "`mc anonymous set none` fails",
    matches: [],
  },
  {
    from: upTo10,
    reason: "An old link opened the next bucket of that name.",
    changelog: "A link ends with its bucket",
    matches: [],
  },
  {
    from: upTo10,
    reason: "The next folder of that name was public.",
    changelog: "`rm -r` of a published folder",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Guests' files became public, or were shown to other guests.",
    changelog: "A link that receives files in a public",
    matches: [/^request POST \/v1\/folder-links, [\w -]+: 201 became 409 consent-required$/],
  },
  {
    from: upTo10,
    reason: "Such a policy was public by mistake.",
    changelog: "from before 0.4 whose `Principal`",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Such a policy allows more than it says, and nothing reported that.",
    changelog: "`policies-translated`",
    matches: [],
  },
  {
    from: upTo10,
    reason: "In a script, a removal erased the backup and its history.",
    changelog: "deletes nothing on the remote",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Settings deleted recovery points without a question.",
    changelog: "whatever deletes recovery points",
    matches: [],
  },
  {
    from: upTo10,
    reason: "The removal ended the backup, and filled the disks.",
    changelog: "whose files do not fit",
    matches: [],
  },
  {
    from: upTo10,
    reason: "The root password, which applications have, erased the history.",
    changelog: "A new backup or standby is",
    matches: [],
  },
  {
    from: upTo10,
    reason: "The root password led to the cluster's secrets.",
    changelog: "admits no machine",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A former cold folder was on no remote at all.",
    changelog: "A remote rule goes with",
    matches: [],
  },
  {
    from: upTo10,
    reason: "If the backup's disk was not mounted, the backup went to the data's disk.",
    changelog: "on the data's own disk",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A backup from 0.8 had no history.",
    changelog: "gets 30 days of history",
    matches: [],
  },
  {
    from: upTo10,
    reason: "It voided earlier backups without a question.",
    changelog: "would outdate a metadata backup",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A restore reopened revoked keys and unpublished folders.",
    changelog: "keeps closed the access",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Anybody could make an account and publish files.",
    changelog: "default to `admin`",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A user who was taken out of the values kept access.",
    changelog: "that leaves the values",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Without its disk, the server started empty and took writes.",
    changelog: "never create a store",
    matches: [],
  },
  {
    from: upTo10,
    reason: "Secrets went into the journal and the container's log.",
    changelog: "a generated root key goes into",
    matches: [],
  },
  {
    from: upTo10,
    reason: "A power cut there lost acknowledged files.",
    changelog: "on mergerfs, FAT or exFAT is refused",
    matches: [],
  },
];

export const acceptedDifferences: readonly AcceptedDifference[] = [
  ...unsafeDefaults,
  {
    from: ["0.5.0"],
    reason: "It reported what a caller may not see as absent or empty.",
    changelog: "A listing or an S3 request that is outside the caller's rights gets 403",
    matches: [
      /^sequences on [\w ]+: \w+ by the key "\w+" outside its folders: 404 NoSuch(?:Key|Bucket|Upload|Version) became 403 AccessDenied$/,
      /^sequences on [\w ]+: [\w -]+ \(refused\): 404 (?:NoSuch(?:Key|Bucket|Upload|Version) became 403 AccessDenied|became 403)$/,
      /^sequences on [\w ]+: [\w -]+ with (?:random rights|a random policy|rights elsewhere) \(open\): 404 (?:NoSuchBucket became 403 AccessDenied|became 403)$/,
      /^sequences on [\w ]+: (?:list|listFolder|search|usage|versions|trash|history|past|pastChanges) by [\w ]+ \(refused\): 200 became 403 forbidden$/,
      /^sequences on [\w ]+: listV2 by a (?:key|user) with random rights \(refused\): 200 became 403 AccessDenied$/,
      /^sequences on [\w ]+: (?:tar|zip|planRevert|revert|purgeFolder) by [\w ]+ with (?:random rights|rights elsewhere) \(open\): 200 became 403 forbidden$/,
      /^sequences on [\w ]+: revertFile by the key "\w+" outside its folders: 200 became 403 forbidden$/,
      /^sequences on [\w ]+: (?:acl|makePrivate)OfVersion by a user with random rights \(open\): 404 NoSuchKey became 403 AccessDenied$/,
      /^sequences on an upgraded store: aclOfVersion by a key with random rights \(open\): 404 NoSuchKey became 403 AccessDenied$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason:
      "A new policy gave more than it said: old versions, tags, ACLs and settings. A stored one keeps its rights.",
    changelog: "Policies count as written",
    matches: [
      /^sequences on a new store: (?:\w+OfVersion|getVersion|copyVersion|listVersions|versions|trash|history|past|pastChanges|restore|restoreFrom|planRevert|revert|purge(?:Version|File|Folder)) by a user with the ordinary policy \(\w+\): (?:20[04]|404(?: [\w-]+)?) became 403\b/,
      /^sequences on a new store: (?:(?:get|delete) [\w-]+|abortUpload|parts|listUploads|acl|makePrivate|privateBucketAcl|attributes|(?:create|make)\w*Bucket\w*|legalHold|retention|tags|(?:set|remove)Tags) by a user with the ordinary policy \(\w+\): (?:20[04]|404 \w+) became 403\b/,
      /^sequences on a new store: (?:\w+OfVersion|get [\w-]+) by a (?:user|service account) with a random policy \(open\): (?:200|404 \w+) became 403 AccessDenied$/,
      // The summary of such a policy also omits a right that lies inside another.
      /^sequences on a new store: after addServiceAccount by owner, reading keys: changed keys\[\]\.rights$/,
      /^sequences on a new store: deleteManyVersions by a user with the ordinary policy \(allowed\): lost DeleteResult\.Deleted$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "The period of a trash destroyed the versions of a bucket whose versioning was enabled later.",
    changelog: "A trash expired S3 versions",
    matches: [
      /^sequences on [\w ]+: after versioning by owner, reading (?:rules: changed folders\[\]\.keepVersionsDays|buckets: changed buckets\[\]\.trashDays)$/,
      // A trash no longer conflicts with the destination's versioning, so its rule stays for the next reason: files.
      /^sequences on a new store: rename by owner: changed reason from "destination-has-rules" to "destination-has-files"$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "A request for one part replaced or deleted the whole, and one for a version changed the current one.",
    changelog: "a part without an upload id replaced the whole object",
    matches: [
      /^request s3 (?:PUT|DELETE) \/\{bucket\}\/\{key\}(?: \(.*\))?, with query partNumber: 20[04] became 400 InvalidArgument$/,
      /^request s3 DELETE \/\{bucket\}\/\{key\}\?uploadId, with query partNumber: 204 became 400 InvalidArgument$/,
      /^request s3 PUT \/\{bucket\}\/\{key\}\?uploadId(?: \(copy\))?, without query uploadId: 200 became 400 InvalidArgument$/,
      /^request s3 (?:PUT|DELETE) \/\{bucket\}\/\{key\}.*, with query (?:versionId|uploadId) spelled \w+: 20[04] became (?:400 InvalidArgument|501 NotImplemented)$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "A write was acknowledged although its checksum was wrong, or was never verified.",
    changelog: "S3 ignored parameters and checksum headers that an operation does not read",
    matches: [
      /^request s3 (?:PUT|POST) .*, presigned, with query x-amz-checksum-(?:crc32|sha256): 20[04] became 400 BadDigest$/,
      /^request s3 POST \S+\?uploadId, with header x-amz-checksum-type: 200 became 400 BadDigest$/,
      /^request s3 (?:PUT \S+ \(copy.*\)|POST \S+\?uploads), (?:with header|presigned, with query) x-amz-checksum-(?:crc32|sha256): 200 became 400 InvalidRequest$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "A request outside the key's rights was answered as done, or as if the bucket did not exist.",
    changelog: "an S3 request that is outside the caller's rights gets 403",
    matches: [
      /^sequences on [\w ]+: delete (?:tagging|cors) by a (?:key|user) with (?:random rights|rights in a subfolder) \(open\): 204 became 403 AccessDenied$/,
      /^request s3 DELETE \/\{bucket\}\?(?:tagging|cors), as folder: 204 became 403 AccessDenied$/,
      /^request s3 GET \/\{key\} \(website\), as folder: 404 NoSuchKey became 403 AccessDenied$/,
      /^request s3 (?:DELETE \/\{bucket\}|GET \/minio\/health\/\{check\} \(anonymous\)), as (?:folder|user): 404 NoSuchBucket became 403 AccessDenied$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason:
      "With a variable that was not set, sync --delete and a rule deleted among all files, and a key opened them all.",
    changelog: "Empty arguments are refused",
    matches: [
      /^manual: deposito sync "" \.\/copy --delete: exit 0, now 2$/,
      /^manual: deposito rule set "" --after 365d delete: exit 0, now 2$/,
      /^manual: deposito key add --can read --folder "": exit 0, now 2$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "An empty page of parts named a next one, so the paginator of Amazon's SDK for JavaScript never ended.",
    changelog: "The last page of ListParts has its marker again, unless it is empty",
    matches: [/^sequences on [\w ]+: parts by .*: lost ListPartsResult\.NextPartNumberMarker$/],
  },
  {
    from: ["0.5.0"],
    reason:
      "A lifecycle configuration left out the periods of folders, although they delete objects, versions or uploads.",
    changelog: "S3 now reports every period that applies",
    matches: [
      /^sequences on [\w ]+: (?:after (?:rule|rename) by owner, reading lifecycle of \w+|get lifecycle by .*): (?:404 NoSuchLifecycleConfiguration became 200|changed LifecycleConfiguration\.Rule)$/,
      /^sequences on [\w ]+: after createBucket by owner, reading lifecycle of \w+: 404 NoSuchLifecycleConfiguration became 200$/,
      /^sequences on [\w ]+: after lifecycle by owner, reading lifecycle of \w+: changed LifecycleConfiguration\.Rule$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "It said that a missing bucket exists, so programs skipped creating it.",
    changelog: "HeadBucket and listings get 404 for a missing bucket that a key's rights name",
    matches: [/^sequences on [\w ]+: headBucket by a (?:key|user) with random rights \(refused\): 200 became 404$/],
  },
  {
    from: ["0.6.0"],
    reason: "A configuration read back with a rule that it did not have, and that no request could remove.",
    changelog: "A lifecycle configuration no longer lists inherited rules that delete no object",
    matches: [
      /^sequences on [\w ]+: after rule by owner, reading lifecycle of \w+: 200 became 404 NoSuchLifecycleConfiguration$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason:
      "A limit or a second operation was ignored, so the answer was about another version, page or action than was asked.",
    changelog: "S3 ignored parameters and checksum headers that an operation does not read",
    matches: [
      /^request s3 (?:GET|HEAD) .*, with query (?:versionId|partNumber|prefix|delimiter|max-\w+|[\w-]*marker|start-after|continuation-token) spelled [\w-]+: 20[06] became 400\b/,
      /^request s3 GET \/(?:\{bucket\}(?:\?(?:list-type|versions|uploads))?|.*\?uploadId)?, with query (?:[\w-]*marker|start-after|continuation-token): 200 became 400 InvalidArgument$/,
      /^request s3 GET \/\{bucket\}\?versions \(next page\), without query versions: 200 became 400 InvalidArgument$/,
      /^request s3 (?:PUT|POST|DELETE) .*, with query (?:uploadId|events|list-type|metadata|versionId|version-id-marker): 20[04] became 400 InvalidArgument$/,
      /^request s3 (?:PUT|POST|DELETE) \/\{bucket\}[^/]*, with query prefix: 20[04] became 400 InvalidArgument$/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "A read with a customer's key succeeded, as if that key protected the object.",
    changelog: "A read with a customer's key stays refused",
    matches: [
      /^request s3 (?:GET|HEAD) .*, with (?:header|query) x-amz-server-side-encryption-customer-[\w-]+: 20[06] became 400\b/,
    ],
  },
  {
    from: ["0.5.0"],
    reason: "It told users who had service accounts that they had no keys.",
    changelog: "`GET /v1/keys` left out a user's own service accounts",
    matches: [/^sequences on a new store: keys by a user with random rights \(open\): changed keys$/],
  },
  {
    from: ["0.5.0"],
    reason: "It listed a bucket as public because of an ACL that it was told to ignore.",
    changelog: "Under `IgnorePublicAcls`, the public ACL of an upload is dropped",
    matches: [
      /^sequences on a new store: after copyPublic by owner, reading public-folders: changed folders$/,
      /^sequences on a new store: after completeUpload by owner, reading the ACL: changed AccessControlPolicy\.AccessControlList\.Grant$/,
    ],
  },
  // No comparison sends the requests of the remaining entries.
  {
    from: ["0.6.0"],
    reason: "It reported a rotation that had not happened, and advised removing the only key that worked.",
    changelog: "exits with 1 if it rotated nothing",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It gave up a key that a stopped node still had.",
    changelog: "`encryption start-over` refuses while a node is down",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It destroyed the only readable bytes of a name.",
    changelog: "A revert, a move or a copy is refused if it would replace a readable file",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "A part of a folder passed for the whole, so sync --delete removed the local copies of the hidden files.",
    changelog: "A command on a folder that the key may list only in part exits with 5",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Its help promised exit code 6 for anything that needs attention, and it called undecryptable files safe.",
    changelog: "`status --check` fails for every problem that needs an operator",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It said that a stop was harmless, although files would become unreadable.",
    changelog: "no longer say that the last node with the encryption key may stop",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It reported less public access than there was.",
    changelog: "`mc anonymous` prints `custom`",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Earlier backups lost the rewritten files without a warning.",
    changelog: "`encryption existing --start` asks first on a terminal",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "The policy ended with the bucket's name, which opened the files to the users whom it had denied them.",
    changelog: "Deleting a bucket is refused while its trash has files that its policy denies",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "A move, a copy, a revert or an ACL could delete, reveal or publish what a policy denied.",
    changelog: "A `Deny` also stops a request that has the denied effect indirectly",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It showed the metrics, with the names of buckets, to callers who did not meet the condition.",
    changelog: "An `Allow` of `admin:Prometheus` does not apply",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Sessions and keys still opened files after the operator had removed the provider or narrowed its role.",
    changelog: "People from a provider have only the rights that a node's OpenID settings give",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It skipped a misspelled or removed policy, and so exposed what that policy denied.",
    changelog: "A name in `ROLE_POLICY` without a policy denies everything",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "A person could regain access to files by presenting an earlier token.",
    changelog: "An older token from the provider gives no withdrawn rights back",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "People saw the names and rules of other groups' buckets.",
    changelog: "A person does not see buckets that a policy allows only for other claims",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "They revealed the names of folders in a denied bucket.",
    changelog: "The lists of rules and of public folders leave out the folders",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "A backup took the files of the omitted bucket for deleted.",
    changelog: "A listing of `all-files` is refused if a policy would leave a bucket out",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason:
      "The change was made while the browser reported a failure. A node cannot always tell that a proxy adds CORS headers, so it also refuses some changes whose success the page saw.",
    changelog: "A change from a web page's script is refused if CORS does not allow its origin",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "A link for one setting exposed the names in the bucket.",
    changelog: "A Signature Version 2 link for a bucket's subresource",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It went on sending the names of files to a receiver that the operator had switched off.",
    changelog: "A webhook that variables defined is paused if its `ENABLE` is off",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Metrics stayed public, and origins stayed allowed, after the operator had removed the setting.",
    changelog: "Removing a variable also takes effect on machines that joined while it was set",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It dropped those values, and reported a complete import.",
    changelog: "The import reports a `notification` problem",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "It reported success while it took away the majority, or the only replicas of files.",
    changelog: "The Helm chart refuses to go to fewer pods",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Kubernetes runs a Job of one name once, so a second apply left a bucket public and an old password valid.",
    changelog: "there is no `job/deposito-set-up`",
    matches: [],
  },
  {
    from: ["0.6.0"],
    reason: "Wherever the hook did not run, Helm reported success while withdrawn access stayed in force.",
    changelog: "`--no-hooks` no longer skips the chart's set-up",
    matches: [],
  },
  {
    from: ["0.5.0", "0.6.0", "0.7.0", "0.8.0"],
    reason: "Programs that compare the message took an absent object, user or policy for a failure.",
    changelog: "say in MinIO's words that something is absent or exists already",
    matches: [],
  },
  {
    from: ["0.5.0", "0.6.0", "0.7.0", "0.8.0"],
    reason: "It reported a missing bucket as a missing key.",
    changelog: "HEAD in a missing bucket says `NoSuchBucket`",
    matches: [],
  },
  {
    from: ["0.5.0", "0.6.0", "0.7.0", "0.8.0"],
    reason: "It answered 404 or with the console's page, so S3 programs reported existing buckets as missing.",
    changelog: "An S3 program at the console's port is told the right port",
    matches: [],
  },
  {
    from: ["0.5.0", "0.6.0", "0.7.0", "0.8.0"],
    reason: "A copy of all files lost the dates of those that S3 or the console had stored.",
    changelog: "`deposito get` gives a file from S3 or the console the date",
    matches: [],
  },
  {
    from: ["0.6.0", "0.7.0", "0.8.0"],
    reason: "A policy for one subfolder revealed the folders beside it, their rules, and the bucket's policy.",
    changelog: "A user with a policy sees rules and public folders only where",
    matches: [],
  },
  {
    from: ["0.9.0"],
    reason: "A user of a bucket saw the rules and the public address of a denied subfolder.",
    changelog: "A denied subfolder stays hidden",
    matches: [],
  },
  {
    from: ["0.9.0"],
    reason: "A check passed a history from which a file could not come back.",
    changelog: "`deposito remote verify` reads the whole history",
    matches: [],
  },
  {
    from: ["0.9.0"],
    reason: "A recovery point counted files that the remote lacked.",
    changelog: "The next backup now waits until the remote's objects are listed",
    matches: [],
  },
  {
    from: ["0.9.0"],
    reason: "A copy's nodes passed for the original's, which then reported them as dead, and refused writes.",
    changelog: "A copy of a cluster whose cluster file gives every member a new peer address",
    matches: [],
  },
  {
    from: ["0.9.0"],
    reason:
      "A revert to a date with day and month swapped replaced and deleted newer files. `mc` ended keys at another time than MinIO's.",
    changelog: "with two readings",
    matches: [],
  },
];
