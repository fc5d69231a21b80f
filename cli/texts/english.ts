/**
 * The command line's English messages, prompts and table headings. This file also defines the `Texts` type that every
 * translation implements. The `--help` texts are declared with each command instead.
 */

import { counted } from "../../client/display/counted.ts";
import type { TextLanguage } from "../../client/display/problems/types.ts";
import { stateLabels } from "../../client/display/state-labels.ts";
import { englishBuckets } from "./buckets.ts";
import { englishEncryptionKeys } from "./encryption-keys.ts";
import { englishFind } from "./find.ts";
import { englishFolderLinks } from "./folder-links.ts";
import { englishFromBackup } from "./from-backup.ts";
import { englishGroups } from "./groups.ts";
import { englishJoining } from "./joining.ts";
import { englishLending } from "./lending.ts";
import { englishLocal } from "./local.ts";
import { englishMirrors } from "./mirrors.ts";
import { englishNotifications } from "./notifications.ts";
import { englishPlainFiles } from "./plain-files.ts";
import { englishPolicies } from "./policies.ts";
import { englishRemotes } from "./remotes.ts";
import { englishTrace } from "./trace.ts";
import { englishUsers } from "./users.ts";
import { englishWebhooks } from "./webhooks.ts";

const untrusted = "its certificate is not trusted; pass the CA certificate with --ca";

export const english = {
  locale: "en" as TextLanguage,
  ...stateLabels.en,
  prompts: () => import("@inquirer/i18n/en"),
  labels: { error: "error:", hint: "hint:", warning: "warning:" },

  outcomes: {
    created: "created",
    replaced: "replaced",
    "replicas-changed": "replicas changed",
    unchanged: "unchanged",
    retrieved: "retrieved",
    removed: "removed",
    moved: "moved",
    reverted: "reverted",
    copied: "copied",
  },
  replicas: (count: number) => (count === 1 ? "1 replica" : `${count} replicas`),
  partialReplicas: (present: number, wanted: number) => `${present} of ${wanted} replicas so far`,
  waitTimedOut: (subject: string, seconds: number) => `${subject}: not done after ${seconds} s`,
  waitForbidden: (name: string) => `${name} is stored, but this key cannot confirm its replicas`,
  waitForbiddenHint: 'leave out --wait, or ask an administrator for the right "get" there',
  waitTimedOutHint:
    "the operation continues in the background; deposito status shows what is missing, and running the command again resumes the wait",
  wouldCopy: (size: string, nodes: string) => `would copy ${size} to ${nodes}`,
  wouldFree: (size: string, nodes: string) => `would free ${size} on ${nodes}`,
  wouldWaitFor: (nodes: string) =>
    `no replica can be made on ${nodes} now: no answer from there, and no other node fits`,
  wouldLackSource: (files: number) =>
    `no replica of ${files === 1 ? "1 file" : `${files} files`} can be made now, because none is readable`,
  wouldNotFit: (node: string, wanted: string, free: string) =>
    `${node} would get ${wanted}, but has space for about ${free}: a file whose replica fits on no node keeps its count`,
  filesLackReplicas: (folder: string, files: number) =>
    `${folder} (${files === 1 ? "1 file lacks" : `${files} files lack`} replicas)`,
  wouldChangeNothing: "would change nothing",
  watching: (folder: string, endpoint: string) =>
    `watching the folder ${folder} through ${endpoint}; press Ctrl-C to stop`,
  changesMissed: (endpoint: string) => `the connection to ${endpoint} ended: changes are missed until it is back`,
  quotaUsed: (used: string, quota: string) => `${used} of the ${quota} quota used`,
  usedByS3Versions: (size: string) => `${size} by S3 versions`,
  nameTakenHint: "choose another name, or ask the owner about the existing file",
  overQuotaHint:
    "deposito rm --forever deletes files with their versions; an operator can raise the quota with deposito client set --quota",
  noSpaceOrQuotaHint:
    "deposito rm --forever deletes files with their versions; an operator can raise the quota or add a node",
  findings: { same: "same", different: "different", "not-deposited": "not deposited", "not-compared": "not compared" },
  notComparedWithout: {
    cluster:
      "the node lacks the encryption key of some files; keep their originals, and have an operator run: deposito encryption status",
    customer: "to compare a file that has a customer's key (SSE-C), download it through S3 with that key",
  },
  checkSummary: (same: number, different: number, missing: number, unsafe: number, notCompared: number) =>
    `${same} identical, ${different} different, ${missing} not deposited${unsafe === 0 ? "" : `, ${unsafe} identical but not safe`}${notCompared === 0 ? "" : `, ${notCompared} not compared`}`,
  failureSummary: (count: number) => (count === 1 ? "1 failure:" : `${count} failures:`),
  would: {
    copy: "would copy",
    recount: "would change replicas",
    remove: "would remove",
    move: "would move",
    replace: "would replace",
  },
  syncSummary: (copied: number, same: number) =>
    `${copied === 1 ? "1 file" : `${copied} files`} copied, ${same} unchanged`,
  syncPlanSummary: (copied: number, removed: number, same: number) =>
    `would copy ${copied} and remove ${counted(removed, "file")}; ${same} unchanged`,
  syncNewer: {
    kept: "kept newer",
    wouldKeep: "would keep newer",
    refused: (name: string) => `${name} is newer than the file that would replace it, and was kept`,
    refusedHint: "add --update to skip newer files, or --force to replace them",
    changed: (name: string) => `${name} changed during the sync, and was kept`,
    changedHint: "repeat the command to compare it again",
  },
  syncCounts: {
    newer: (count: number) => `${count} newer at the destination`,
    removed: (count: number) => `${count} removed`,
    recounted: (count: number) => `${count} with a changed replica count`,
    failed: (count: number) => `${count} failed`,
  },
  notRenewed:
    "this key is add-only, so unchanged files keep their age for rules and --replicas is not recorded for them",
  nothingDeleted: "nothing was deleted, because some files could not be read or copied",
  noFiles: (paths: string) => `there are no files in ${paths}`,
  takenAsDestination: (folder: string, option: string) =>
    `${folder} was not found as a source, so it is the destination; ${option} says that explicitly`,
  appPathSkipped: (path: string) =>
    `skipped ${path}, which holds deposito's own data; name it explicitly to include it`,
  earlierVersion: "earlier version",
  unfinishedUpload: "part of an unfinished upload",
  remedies: {
    wait: "replication is in progress; check again later",
    "add-node": "too few nodes can take replicas: add a node, free some space, or lower the replica count",
    "return-node":
      "start the nodes that are down; deposito status shows them. If all have new addresses, run deposito invite DIR --moved",
    "return-key": "no running node has the encryption key; deposito status shows what to do",
    refill: "the restore with --on-demand has left the data on the remote, as expected",
    "return-remote": "a remote that holds a replica cannot be read; deposito status shows its last error",
    deposit:
      "no node can read the data: upload the file again with deposito put. If deposito status --jobs shows that a disk cannot be read, fix that first, and the file returns",
  },
  willReplace: (paths: readonly string[]) =>
    `${paths.length === 1 ? "This local file has different content" : `These ${paths.length} local files have different content`}: ${paths.slice(0, 5).join(", ")}${paths.length > 5 ? ", …" : ""}. ${paths.length === 1 ? "It" : "They"} will be replaced.`,
  clientRemoval: (client: string, files: number, size: string) =>
    `The client ${client} will be removed with ${files === 1 ? "its file" : `all its ${files} files`}, ${size}. This cannot be undone.`,
  fileOrFolder: (file: string, folder: string) =>
    `deposito rm ${file} removes the file, deposito rm -r ${folder} removes the folder, and --force removes both without asking`,

  progress: {
    files: (done: number, all: number) => `${done}/${all} files`,
    remaining: (time: string) => `${time} left`,
    reading: "reading the local file",
    syncing: "replicating",
    changingCounts: "changing the counts",
    replicating: (present: number, wanted: number) => `replicating ${present}/${wanted}`,
    replicasLeft: (count: number) => `${count === 1 ? "1 replica" : `${count} replicas`} left to move`,
  },

  fields: {
    size: "size",
    type: "type",
    version: "version",
    created: "created",
    updated: "updated",
    replicas: "replicas",
    state: "state",
  },
  whatIf: {
    hostedRemote: (name: string) => `the remote ${name} is on the same disk or machine, and would be gone too`,
    noMajority: "the cluster would lose its quorum: no file could be deposited or retrieved until a voter returns",
    noKey: "reads and writes would stop: no remaining node has the encryption key",
    noVoterWithKey: "events and remotes would stop: no remaining voter has the encryption key",
    noWrites: "writes would stop: too few running nodes with free space would remain for the default replica count",
    unreachable: (count: number) =>
      `${count === 1 ? "1 file" : `${count} files`} would be unavailable, and lost if none of these came back`,
    atRisk: (count: number) => `${count === 1 ? "1 file" : `${count} files`} would have one replica left`,
    lost: (count: number) => `${count === 1 ? "1 file is" : `${count} files are`} already lost`,
    nothing: "every file would stay readable, and none would be at risk",
  },
  jobs: {
    states: { idle: "idle", running: "running", retrying: "waiting to retry", standby: "only on the leader" },
    left: (count: number) => `${count} left`,
    noResponse: (node: string) => `${node} did not respond, so its jobs are missing; see deposito status`,
  },
  columns: {
    node: "node",
    job: "job",
    progress: "progress",
    lastError: "last error",
    replica: "replica",
    verified: "verified",
    role: "role",
    zone: "zone",
    machine: "machine",
    state: "state",
    lag: "lag",
    replicas: "replicas",
    used: "used",
    free: "free",
    address: "address",
    profile: "profile",
    client: "client",
    label: "label",
    key: "key",
    can: "can",
    folder: "folder",
    ends: "expires",
    lastUsed: "last used",
    unreachable: "unavailable",
    atRisk: "at risk",
    files: "files",
    quota: "quota",
    withReplicas: "with replicas",
    operation: "",
    count: "count",
    failures: "failed",
    perSecond: "per second",
    rate: "rate",
    later: "later",
    deleted: "deleted after",
    versions: "versions kept",
    uploads: "uploads kept",
    lock: "lock",
    encryption: "encryption",
    since: "since",
    until: "until",
    keptUntil: "kept until",
    file: "file",
    user: "user",
    parentKey: "parent key",
    madeBy: "made by",
    link: "link",
    kind: "kind",
    received: "received",
    group: "group",
    members: "members",
    policy: "policy",
    users: "users",
    groups: "groups",
    except: "except",
    policies: "policies",
    rights: "rights",
  },
  now: "now",
  lockedUntil: (time: string) => `locked until ${time}`,
  locked: "locked",
  legalHold: "under legal hold",
  keptAsLockedVersion: (lock: string) => `kept as an earlier version, ${lock}`,
  lockedNotRemoved: (what: string, lock: string) => `${what} was not removed: it is ${lock}`,
  versionOf: (name: string, version: number) => `version ${version} of ${name}`,
  replicasAfterAge: (replicas: number, age: string) => `${replicas} after ${age}`,
  wouldDelete: (files: number, size: string) => `would delete ${files === 1 ? "1 file" : `${files} files`}, ${size}`,
  wouldChangeReplicas: (files: number, copied: string, freed: string) =>
    `would change the replica count of ${files === 1 ? "1 file" : `${files} files`}: ${copied} to copy, ${freed} to free`,
  replicaChangeSummary: (files: number, copied: string, freed: string) =>
    `changing the replica count of ${files === 1 ? "1 file" : `${files} files`}: ${copied} to copy, ${freed} to free`,
  find: englishFind,
  plainFiles: englishPlainFiles,
  wouldKeepCount: (files: number) =>
    `${counted(files, "file would keep its", "files would keep their")} replica count, because it was set explicitly or predates rules`,
  wouldAffectNone: (files: number) =>
    files === 1 ? "the only file would not change now" : `none of the ${files} files would change now`,
  wouldDeleteVersions: (count: number, size: string) =>
    `would permanently delete ${count === 1 ? "1 version" : `${count} versions`}, ${size}`,
  wouldShortenVersions: (count: number) =>
    count === 1
      ? "1 version would expire sooner than it does now"
      : `${count} versions would expire sooner than they do now`,
  wouldAbortUploads: (count: number) =>
    `would abort ${count === 1 ? "1 unfinished upload" : `${count} unfinished uploads`}`,
  wouldExpireEarlier: "a parent folder's rule would take over, and delete files or abort uploads earlier",
  lockStays: "a folder's lock, and the S3 versioning that comes with it, can never be turned off",
  complianceBindsAll: "until a compliance lock ends, nobody can erase the file: neither you nor an operator",
  versionsDeletedPermanently: (count: number) =>
    `${count === 1 ? "1 earlier version" : `${count} earlier versions`} would be deleted permanently.`,
  wouldRevert: (name: string, version: string, replaced?: string) =>
    `would revert ${name} to version ${version}${replaced === undefined ? "" : `, replacing version ${replaced}`}`,
  plannedReverts: {
    head: (time: string) => `would revert to ${time}:`,
    reverted: (count: number) => (count === 1 ? "1 file would be reverted" : `${count} files would be reverted`),
    deleted: (count: number) =>
      count === 1 ? "1 later file would be deleted" : `${count} later files would be deleted`,
    laterNames: (count: number) =>
      count === 1
        ? "1 later name would be removed (a file renamed within the folder gets its old name back; a file that is new or was moved in would be deleted and kept in the history)"
        : `${count} later names would be removed (files renamed within the folder get their old names back; files that are new or were moved in would be deleted and kept in the history)`,
  },
  historyIncomplete: (time: string) =>
    `the history is complete only since ${time}: files deleted before then may be missing and cannot be listed`,
  movedVersionUnavailable: (name: string, version: number) =>
    `version ${version} of ${name} was moved, and is either no longer kept under its new name or not readable with this key`,
  movedTo: (time: string, name: string) => `moved ${time} to ${name}`,
  publicChanges: {
    becomesPublic: (name: string) => `${name} is now public: anyone can read it`,
    mayBecomePublic: (name: string) => `${name} may now be public: see deposito publish`,
    becomesListed: (name: string) => `anyone can now see the name ${name} in a public list`,
    stopsBeingPublic: (name: string) => `${name} is no longer public`,
    mayStopBeingPublic: (name: string) => `${name} may no longer be public: that depends on its ACL`,
  },
  filesLeft: (folder: string) =>
    `some files are still in ${folder}, perhaps because they were stored meanwhile: repeat the command`,
  rulesMoved: (from: string, to: string) => `the rules of ${from} moved to ${to}`,
  rulesStay: {
    "restricted-key": (from: string) =>
      `the rules of ${from} stay behind, because this key may not change rules: ask for them to be set with deposito rule set`,
    "destination-has-files": (from: string, to: string) =>
      `the rules of ${from} stay behind, because ${to} already has files: see deposito rule ls`,
    "destination-has-rules": (from: string, to: string) =>
      `the rules of ${from} stay behind, because ${to} has rules of its own: see deposito rule ls`,
    "source-has-files": (from: string, to: string) =>
      `${to} got the rules of ${from}, which keeps them while it has files or unfinished uploads: repeat the command to finish`,
    "source-has-versions": (from: string, to: string) =>
      `${to} got the rules of ${from}, which keeps them so that its S3 versions still expire: deposito rule remove ends that`,
    "too-many-rules": (from: string) =>
      `the rules of ${from} stay behind, because a second set would exceed the limit on rules: see deposito rule ls`,
    "s3-settings": (from: string) =>
      `the S3 versioning, lock, policy, encryption or lifecycle configuration of ${from} stays behind, because it belongs to the bucket: see deposito rule ls`,
  },
  deletedEarlier: (folder: string, days: number) =>
    `at the new name, the rule of ${folder} deletes files after ${days} d, which is earlier than before: change that with deposito rule set`,
  revertWouldPublish: (from: string, name: string) => `this version is from ${from}, and would be public as ${name}`,
  revertLeavesRules: (folder: string) =>
    `the rules of ${folder} do not follow its files, because a revert moves no rules: to undo a rename with its rules, use deposito mv`,
  earlierNameHint: (name: string) =>
    `deposito history ${name} lists the versions under its earlier names, and --to restores one`,
  restoredLater: (time: string) => `${time}, restored later`,
  unpublishParentHint: (folder: string) =>
    `deposito unpublish ${folder} makes that folder and everything in it private`,
  unpublishedSubfolder: (folder: string) => `also unpublished  ${folder}`,
  stillPublic: (folder: string) => `${folder} is still public`,
  nothingWasPublic: (folder: string) => `nothing in ${folder} was public`,
  invalidPublicName: (folder: string) => `${folder} cannot be used as a public name`,
  invalidPublicNameHint: "add --as NAME, with 3 to 63 lower-case letters, digits, dots and hyphens",
  keepVersionsHint: (folder: string) => `to keep versions, add a rule: deposito rule set ${folder} --versions 7d`,
  versionsAreKeptHint: (name: string) =>
    `deposito history ${name} shows what is kept; a rule for versions already applies`,
  seeRulesHint:
    "versions are kept only if a rule requires it; to see the rules, run deposito rule ls as an administrator",
  revertToVersionHint: (name: string) => `deposito history ${name} lists its versions; choose one with --to`,
  fromBackup: englishFromBackup,
  undoRevert: (name: string, time: string) => `to undo this: deposito revert ${name} --as-of ${time}`,
  revertsFolderOnly: (name: string) =>
    `${name} is both a folder and a file; this command applies to the folder. For the file, use deposito revert ${name} --to VERSION`,
  reverts: {
    head: (time: string) => `reverted to ${time}:`,
    reverted: (count: number) => (count === 1 ? "1 file was reverted" : `${count} files were reverted`),
    deleted: (count: number) => (count === 1 ? "1 later file was deleted" : `${count} later files were deleted`),
    laterNames: (count: number) =>
      count === 1
        ? "1 later name was removed (a file renamed within the folder has its old name back; a file that was new or moved in was deleted and is kept in the history)"
        : `${count} later names were removed (files renamed within the folder have their old names back; files that were new or moved in were deleted and are kept in the history)`,
    unchanged: (count: number) => (count === 1 ? "1 file is unchanged" : `${count} files are unchanged`),
    lost: (count: number) =>
      count === 1
        ? "1 file was not reverted: its earlier version is no longer kept or readable, or its current version would be lost"
        : `${count} files were not reverted: their earlier versions are no longer kept or readable, or their current versions would be lost`,
    busy: (count: number) =>
      count === 1
        ? "1 file was not reverted, because it changed during the revert"
        : `${count} files were not reverted, because they changed during the revert`,
  },
  publishing: {
    example: (name: string, link: string) => `${name}, such as ${link}`,
    noFrontPage: (folder: string) =>
      `Each file in ${folder} has a link, but the folder has none. To get one, add --list, or --index with a page that exists.`,
    noPage: "A folder's own URL shows no page without --list or an --index page. Append a file's name to get its link.",
    guessedAddress:
      "You reach the server through a proxy or a port mapping, so this link may have the wrong address. An operator can set MINIO_SERVER_URL (s3.url) to the public S3 address.",
    noS3: "No node has S3 enabled, so the folder is not reachable yet.",
  },
  publicAccess: {
    title: "public",
    all: "all files",
    some: "some files",
    none: "no files",
    list: "the list of names",
    exceptions: "with exceptions",
    write: "anyone may write",
  },
  explicitCount: (count: number) => `${count} (explicit: no rule changes it)`,
  followedCount: (count: number) => `${count} (from a rule or the default; a rule can change it)`,
  notVerifiedYet: "at creation",
  roles: { leader: "leader", voter: "voter", storage: "storage", learner: "learner" },
  memberships: {
    voter: "is a voter",
    learner: "is a learner and is catching up",
    leaving: "will leave once its replicas have moved to other nodes, or are given up",
    removed: "is removed",
  },
  clientStates: { active: "active", disabled: "disabled" },
  draining: "is moving its replicas to other nodes and stays a member",
  drained: "has no replicas left and stays a member",
  nodeChanged: "has the new settings",
  machineIsUp: (name: string) => `no node is named ${name}, and the machine ${name} is still running`,
  machineIsUpHint: (name: string) =>
    `to give up its data anyway: deposito node remove machine:${name} --accept-data-loss`,
  drainBlocked: (node: string) => `${node} holds replicas that no other node can take:`,
  allSafe: "every file is safe",
  cluster: {
    withLeader: (name: string, leader: string) => `${name}: ${leader} is the leader`,
    oneServer: (name: string, address: string) => `${name}: one server, at ${address}`,
    space: (used: string, free: string) => `${used} used, ${free} free`,
    leaderless: (name: string) => `${name}: no leader`,
    votersUp: (up: number, voters: number) => `${up} of ${voters} voters up`,
    onMachines: (count: number) => (count === 1 ? "on 1 machine" : `on ${count} machines`),
    spareMachines: (count: number) =>
      `the quorum has ${count === 0 ? "no machine" : count === 1 ? "1 machine" : `${count} machines`} to spare`,
    files: (count: number) => (count === 1 ? "1 file" : `${count} files`),
    replicas: (present: number, wanted: number) => `${present} of ${wanted} replicas present`,
    andVersions: (count: number, size: string) =>
      `and ${count === 1 ? "1 earlier version" : `${count} earlier versions`} (${size})`,
    unfinishedUploads: (count: number, size: string) =>
      `${count === 1 ? "1 unfinished multipart upload" : `${count} unfinished multipart uploads`} (${size})`,
    abortsIdleUploads: (age: string) =>
      `a multipart upload is aborted after ${age} without a part, unless its bucket has its own period`,
    encryptsAll: (kind: string) => `all new files are encrypted (${kind})`,
    encryptsByRule: "new files are encrypted only if a folder's rule or their request asks for it",
    keepsIdleUploads:
      "idle multipart uploads are kept, unless their bucket has a period; to abort them: deposito settings --idle-uploads 7d",
    certificate: (day: string, node: string) => `the next node certificate to expire is that of ${node}, on ${day}`,
  },
  noLeader: "there is currently no leader",

  loggedIn: (clientId: string, endpoints: readonly string[], profile: string) =>
    `You are client ${clientId} at ${endpoints.join(", ")} (profile ${profile}).`,
  secretSaved: (file: string) => `The secret is in ${file}, which only you can read.`,
  saveRecoveryHint: (profile: string) =>
    `Without this client's secret you cannot access your files. Run deposito profile recovery ${profile} and store its output somewhere else.`,
  recoveryInvalidated:
    "Earlier output of deposito profile recovery no longer works. Run it again and store the output somewhere else.",
  onlySecret: (clientId: string, files: number, size: string) =>
    `only this profile has the secret needed to access ${files === 1 ? "the file" : `the ${files} files`} (${size}) of client ${clientId}`,
  perhapsOnlySecret: (clientId: string) =>
    `only this profile has the secret of client ${clientId}, and the cluster could not confirm whether that client has files`,
  onlySecretHint: (profile: string) =>
    `deposito profile recovery ${profile} prints a command that restores access; --force removes the profile without asking`,
  registrationClosed: "only operators can register clients in this cluster",
  registrationClosedHint:
    "add --user with your name or the root user, or --client-id with a client from an operator; deposito login URL --operator prompts for the admin token",
  wrongToken: "the cluster rejected this admin token; the saved profile is unchanged",
  wrongTokenHint: "the token is adminToken in each node's configuration, or DEPOSITO_ADMIN_TOKEN in its secrets",
  renewTokenHint: "run deposito login --operator to save the new admin token",
  wrongVariableHint: (name: string) => `${name} is set to a wrong value: correct it, or unset it to use the profile`,
  noCurrentProfile: "no profile is selected",
  noCurrentProfileHint: (names: readonly string[]) => `run deposito profile use NAME with one of ${names.join(", ")}`,
  profileOverridden: (profile: string) => `DEPOSITO_PROFILE still selects ${profile} in this shell; unset it`,
  previousProfileRenamed: (clientId: string, profile: string) =>
    `The previous client ${clientId} is still available with --profile ${profile}`,
  questions: {
    secret: "Client secret",
    adminToken: "Admin token",
    keyId: "User",
    password: "Password",
    keySecret: "Secret of the new key",
  },
  benchStarted: (parallel: number, size: string, seconds: number) =>
    `${parallel} concurrent requests, ${size} per file, ${seconds} s per operation`,

  consent: {
    question: "Go ahead?",
    needsForce: "nothing was changed; to accept this, add --force",
    declined: "cancelled",
  },
  interrupted: "interrupted",
  uploadPaused: (name: string) =>
    `the node keeps the partial upload of ${name} for a day; run the same command to resume`,
  partialDownloadKept: (name: string, kept: string, size: string) =>
    `the partial download of ${name} (${kept} of ${size}) is kept for a day; run the same command to resume`,
  /** Descriptions of connection errors, by system or runtime error code. */
  reasons: {
    ECONNREFUSED: "connection refused",
    ECONNRESET: "connection reset",
    UND_ERR_SOCKET: "connection closed",
    ENOTFOUND: "no such host",
    EAI_AGAIN: "temporary DNS failure",
    EHOSTUNREACH: "host unreachable",
    ENETUNREACH: "network unreachable",
    ETIMEDOUT: "connection timed out",
    UND_ERR_CONNECT_TIMEOUT: "connection timed out",
    ERR_SSL_WRONG_VERSION_NUMBER: "it uses http, not https",
    CERT_HAS_EXPIRED: "its certificate has expired",
    ERR_TLS_CERT_ALTNAME_INVALID: "its certificate is for another host",
    DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
    SELF_SIGNED_CERT_IN_CHAIN: untrusted,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  } as Readonly<Record<string, string>>,
  retryingAfterRefusal: (endpoint: string, reason: string) =>
    `${endpoint} cannot serve the request now: ${reason}; retrying`,
  tryingNextNode: (endpoint: string, reason: string) =>
    `${endpoint} is not responding (${reason}); trying the next node`,
  retryingSoon: (endpoint: string, reason: string) => `${endpoint} is not responding (${reason}); retrying`,
  invalidCaFile: (path: string, reason: string) => `${path} is not a usable CA certificate file: ${reason}`,
  noCertificate: "it contains no PEM certificate",
  noResponse: (tried: string) => `no node responded: ${tried}`,
  localPathNotFound: (path: string) => `${path} does not exist on this machine`,
  noFilesUnder: (prefix: string) => `there are no files under ${prefix}`,
  partialListing: (prefix: string) => `you may list only a part of ${prefix}, so any other files in it are left out`,
  partialListingHint: "name a folder that you may list as a whole, or ask the owner for that right",
  noFilesAtAll: "no files have been deposited yet",
  everythingHint: "deposito get . retrieves everything",
  noFilesUnderHint: "deposito ls lists your files",
  needsRecursive: (prefix: string) => `${prefix} is a folder; removing it requires --recursive`,
  needsRecursiveHint: (prefix: string) => `deposito rm --recursive ${prefix}`,
  emptyInput: (name: string, size: string) => `standard input was empty, so ${name} (${size}) was not replaced`,
  emptyInputHint: (name: string) =>
    `did the command before the pipe fail? deposito put /dev/null --name ${name} empties the file`,
  folderLinks: englishFolderLinks,
  linksEnded: "ended your share links, except those signed with your password or secret itself, as S3 programs do",
  linkExpiresEarly: (time: string) => `the link expires in ${time}, together with the key that you are using`,
  plaintextLink: (url: string) => `the link would point to ${url}, bypassing the cluster's TLS proxy`,
  plaintextLinkHint: "an operator can set s3.url in the configuration file to the proxy's S3 address",
  notLoggedIn: "not logged in to a cluster",
  notLoggedInHint:
    "run deposito login with the console's address, such as http://127.0.0.1:9001, or deposito dev to start a local cluster",
  proxySizeHint: "raise the proxy's limit: in nginx, client_max_body_size 0",
  clientAdded: (clientId: string) =>
    `Added the client ${clientId}. Send this line to its owner like a password: the secret is shown only this once.`,
  quotaNotSet: (clientId: string) =>
    `the client was added, but may lack its quota: run deposito client remove ${clientId}, and add it again`,
  needsOperator: "this command requires the cluster's admin token or root key",
  needsOperatorHint: "set DEPOSITO_ADMIN_TOKEN, or save the token with deposito login --operator",
  noProfile: (name: string) => `the profile ${name} does not exist`,
  noProfileHint: (names: readonly string[]) =>
    names.length === 0 ? "deposito login creates one" : `available profiles: ${names.join(", ")}`,
  cannotPrompt: (variable: string) => `${variable} is not set, and there is no terminal to prompt on`,
  cannotPromptHint: (variable: string) => `set ${variable}, or run the command in a terminal`,
  rotateAgainHint:
    "run deposito profile rotate again: the last attempt got no response, and the secret may already have changed",

  /** The hint for each error, by its slug. */
  hints: {
    unreachable: "check the address and that a node is running there; deposito profile show lists the addresses",
    unauthenticated:
      "run deposito login again, with --user or --client-id; an operator can issue a new password or secret",
    forbidden:
      "ask an administrator if the key lacks permission; operator commands require DEPOSITO_ADMIN_TOKEN or, for most of them, the root key or an administrator",
    "file-not-found": "deposito ls lists your files",
    "invalid-name": "deposito ls lists the existing names; deposito put --name stores a file under a different name",
    "no-such-route": "the node is older than this program, or the server is not a deposito node",
    "unexpected-answer": "check that the address is a node's API port, not its S3 port or another server",
    "node-not-found": "deposito status shows the nodes",
    "precondition-failed": "deposito stat shows the file's current state",
    "file-too-large": "limits.maxFileBytes in the cluster's configuration sets the limit",
    "digest-mismatch": "the data was corrupted in transit or changed during the transfer; try again",
    "size-mismatch": "the file changed while it was being read; try again",
    "replicas-out-of-range": "deposito status shows how many nodes there are, and deposito rule ls shows the rules",
    "too-many-requests": "wait a moment, or send fewer concurrent requests",
    "no-quorum":
      "retry shortly; if it persists, deposito status with the admin token shows which nodes are down or behind",
    "file-lost": "upload the file again with deposito put; deposito stat shows its metadata",
    "not-enough-nodes": "deposito status shows which nodes or remotes are down; a deposit may work with fewer replicas",
    "not-enough-space": "lower the replica count, remove files, or ask an operator to add a node",
    "internal-error": "this is a bug; search the node's log for the request id",
  } as Readonly<Record<string, string>>,

  init: {
    machines: "Addresses of the machines, such as 10.0.0.1 10.0.0.2 10.0.0.3",
    serviceManager: "How should the nodes be started?",
    serviceManagers: {
      systemd: "systemd",
      compose: "Docker, with a compose file",
      none: "something else: only write the configuration",
    },
    noTerminal: "there is no terminal to prompt on",
    startHint: (known: string) => `add --start with one of ${known}`,
    invalidHost: (host: string) => `${host} must be a host name or an IP address, without a port`,
    wildcardAddress: "use addresses at which others can reach the machines, not a wildcard address",
    duplicateHost: "each machine runs one node, so list it only once",
    invalidHostCount:
      "list an odd number of machines, at least three, because a majority must be running; deposito node add adds more later",
    filesExist: (paths: string) => `these files already exist: ${paths}`,
    filesExistHint: "choose another folder with --out",
    written: (folder: string, files: string) => `Wrote ${files} to ${folder}.`,
    ports: (clients: string, nodes: number) =>
      `On each machine, open ports ${clients} to clients and port ${nodes} to the other machines.`,
    copy: (where: string) => `Copy the folder to each machine and run these commands in it, ${where}:`,
    where: {
      systemd: (version: string) => `as root, with deposito ${version} installed`,
      compose: (version: string) =>
        `with the image that "docker build --tag deposito:${version} ." makes in a checkout`,
      none: (version: string) => `with deposito ${version} installed, as the account that owns /var/lib/deposito`,
    },
    on: (host: string) => `on ${host}`,
    onceRunning:
      "Once all nodes are running, register the first client. The command prompts for DEPOSITO_ADMIN_TOKEN from secrets.env:",
    furtherClients: 'Only operators can register clients ("registration": "admin" in cluster.json).',
  },

  buckets: englishBuckets,
  users: englishUsers,
  groups: englishGroups,
  policies: englishPolicies,
  optOutConfirmed: "The folder stays out of the backup, which keeps the locked files that it has.",
  encryptionKeys: englishEncryptionKeys,
  joining: englishJoining,
  nodePrune: {
    blobs: (count: number, size: string) =>
      `${count === 1 ? "1 blob" : `${count.toLocaleString("en")} blobs`} (${size})`,
    nothing: "nothing is set aside",
    rulesResume: "The folder rules resume, unless another restored node still pauses them.",
    wouldDelete: (blobs: string) => `would delete ${blobs}`,
    deleting: (blobs: string) => `deleting ${blobs} in the background`,
    risk: "They may be the only copies of files that were written after the restored backup, even of locked ones.",
  },
  lending: englishLending,
  local: englishLocal,
  remotes: englishRemotes,
  mirrors: englishMirrors,
  trace: englishTrace,
  notifications: englishNotifications,
  webhooks: englishWebhooks,
  menu: {
    role: "Run as",
    server: "server",
    serverDescription: "store files on this machine",
    client: "client",
    clientDescription: "deposit and retrieve files",
    quit: "quit",
    port: "Port",
    portTaken: (port: number) => `Port ${port}, ${port + 100} or ${port + 200} is in use; choose another one`,
    integerRange: (from: number, to: number) => `Enter a whole number from ${from} to ${to}`,
    starting: "Starting …",
    serving: (url: string) => `The server is listening at ${url}. Press Ctrl-C to stop it.`,
    dataLocation: (folder: string, secrets: string) =>
      `Its files and log are in ${folder}. Its secrets are in ${secrets}, which only you can read.`,
    localOnly: (config: string) => `Only this machine can reach it. To allow others, change api.host in ${config}.`,
    stopping: "Stopping …",
    serverExited: (log: string) => `The server exited unexpectedly; see ${log}`,
    host: "Host",
    clientId: "User or client identifier, to reconnect (empty: a new client)",
    clientIdWithDefault: "User or client identifier, to reconnect (-: a new client)",
    invalidClientId: "Enter an identifier such as 1b4e28ba-2fa1-4d11-883f-0016d3cca427",
    needsOperator: "Only an operator can register a client here. The credentials are used once, and are not saved.",
    operator: "Root user or administrator (empty: use the admin token)",
    notOperator: "no client was registered: these credentials are wrong, or are not an operator's",
    notOperatorHint: "use the root user and password that the cluster's first server showed when it first started",
    newClient: (clientId: string) => `You are client ${clientId}. Use this identifier to reconnect.`,
    knownClient: (clientId: string) => `Welcome back, client ${clientId}.`,
    action: "What next?",
    deposit: "deposit a file",
    retrieve: "retrieve a file",
    change: "change a replica count",
    list: "list files",
    path: "Path of the file (empty: back)",
    noFile: "No such file",
    name: "Name of the file",
    nameOrBack: "Name of the file (empty: back)",
    whichFile: "Which file?",
    unlistedFile: "(type a name: not all files are listed)",
    back: "(back)",
    saveTo: "Path or folder to save to",
    replicas: "Number of replicas",
    invalidReplicas: "Enter a whole number, 1 or more",
    tooFewServers: (max: number, invite: string, join: string) =>
      `Each replica needs its own server, so the most for now is ${max}.\n` +
      `To add a server, choose "${invite}" in a server's menu,\nor run deposito invite. Then run a server from another menu, and choose\n"${join}".`,
    sizeAndHash: (size: string, sha256: string) => `Size ${size}, hash ${sha256}`,
    overwrite: (path: string) => `${path} already exists. Replace it?`,
    nothing: "You have not deposited any files yet.",
    bye: "Bye.",
  },
};

/** The shape of a translation: one member for each message. */
export type Texts = typeof english;
