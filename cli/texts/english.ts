import { stateLabels } from "../../client/display/state-labels.ts";

const untrusted = "its certificate is not trusted here: --ca names a file with that of its authority";

/** What is said in English; every other language says the same things. */
export const english = {
  locale: "en",
  ...stateLabels.en,
  prompts: () => import("@inquirer/i18n/en"),
  labels: { error: "error:", hint: "hint:" },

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
  waitTimedOutHint: "it goes on; deposito status shows what is missing, and the same command waits again",
  wouldCopy: (size: string, nodes: string) => `would copy ${size} to ${nodes}`,
  wouldFree: (size: string, nodes: string) => `would free ${size} on ${nodes}`,
  wouldChangeNothing: "would change nothing",
  quotaUsed: (used: string, quota: string) => `${used} of the quota of ${quota} are taken`,
  usedByS3Versions: (size: string) => `${size} by noncurrent S3 versions`,
  overQuotaHint:
    "deposito rm --forever deletes files with their versions; an operator raises the quota with deposito client set --quota",
  noSpaceOrQuotaHint:
    "deposito rm --forever deletes files with their versions; an operator can raise the quota or add a node",
  findings: { same: "same", different: "different", "not-deposited": "not deposited" },
  checkSummary: (same: number, different: number, missing: number, unsafe: number) =>
    `${same} the same, ${different} different, ${missing} not deposited${unsafe === 0 ? "" : `, ${unsafe} the same but not safe`}`,
  failureSummary: (count: number) => (count === 1 ? "this failed:" : `these ${count} failed:`),
  would: { copy: "would copy", recount: "would change replicas", remove: "would remove" },
  syncSummary: (copied: number, same: number) =>
    `${copied === 1 ? "1 file" : `${copied} files`} copied, ${same} the same`,
  syncPlanSummary: (copied: number, removed: number, same: number) =>
    `would copy ${copied} and remove ${removed} files; ${same} the same`,
  syncCounts: {
    removed: (count: number) => `${count} removed`,
    recounted: (count: number) => `${count} with another replica count`,
    failed: (count: number) => `${count} failed`,
  },
  notRenewed: "this key only adds: unchanged files keep their age for rules, and --replicas is not recorded for them",
  nothingDeleted: "nothing was deleted, because not all could be read or copied",
  noFiles: (paths: string) => `there are no files in ${paths}`,
  appPathSkipped: (path: string) =>
    `left out: ${path}, where deposito keeps things of its own; named by itself it is taken`,
  unfinishedUpload: "part of an unfinished upload",
  remedies: {
    wait: "replicas are being made; look again in a while",
    "add-node": "too few nodes can take replicas: add one, make room, or keep fewer",
    "return-node": "start the nodes that are down; deposito status shows them",
    deposit: "no node has the bytes any more: deposit them again with deposito put",
  },
  confirmReplacing: (paths: readonly string[]) =>
    `${paths.length === 1 ? "This file is here with other bytes" : `These ${paths.length} files are here with other bytes`}: ${paths.slice(0, 5).join(", ")}${paths.length > 5 ? ", …" : ""}. Replace ${paths.length === 1 ? "it" : "them"}?`,
  confirmRemoval: (prefix: string, count: number, file?: string) =>
    `Remove ${file === undefined ? "" : `the file ${file}, and `}${count === 1 ? "the file" : `all ${count} files`} under ${prefix}?`,
  confirmClientRemoval: (client: string, files: number, size: string) =>
    `Remove the client ${client} with ${files === 1 ? "its file" : `all its ${files} files`}, ${size}? This cannot be undone.`,
  fileOrFolder: (file: string, folder: string) =>
    `deposito rm ${file} removes the file, deposito rm -r ${folder} the folder, and --force both without a question`,

  progress: {
    files: (done: number, all: number) => `${done}/${all} files`,
    remaining: (time: string) => `${time} left`,
    reading: "reading it here",
    syncing: "replicating",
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
    noMajority: "no majority of the voters would be left: no file could be deposited or retrieved until one is back",
    unreachable: (count: number) =>
      `${count === 1 ? "1 file" : `${count} files`} would be out of reach, and lost if none of these nodes came back`,
    atRisk: (count: number) => `${count === 1 ? "1 file" : `${count} files`} would have one replica left`,
    lost: (count: number) => `${count === 1 ? "1 file is" : `${count} files are`} lost already`,
    nothing: "every file could be read, and none would be at risk",
  },
  columns: {
    node: "node",
    replica: "replica",
    verified: "verified",
    role: "role",
    zone: "zone",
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
    ends: "ends",
    lastUsed: "last used",
    unreachable: "out of reach",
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
    versions: "versions for",
    uploads: "unfinished for",
    since: "since",
    until: "until",
    keptUntil: "kept until",
    file: "file",
  },
  now: "now",
  lockedUntil: (time: string) => `locked until ${time}`,
  locked: "locked",
  legalHold: "under legal hold",
  keptAsLockedVersion: (lock: string) => `stays as a former version, ${lock}`,
  lockedNotRemoved: (what: string, lock: string) => `${what} stays, ${lock}`,
  versionOf: (name: string, version: number) => `version ${version} of ${name}`,
  replicasAfterAge: (replicas: number, age: string) => `${replicas} after ${age}`,
  wouldDelete: (files: number, size: string) => `would delete ${files} files, ${size}`,
  wouldChangeReplicas: (files: number, copied: string, freed: string) =>
    `would give ${files} files another count: copies of ${copied}, ${freed} freed`,
  replicaChangeSummary: (files: number, copied: string, freed: string) =>
    `${files === 1 ? "1 file gets" : `${files} files get`} another count: copies of ${copied}, ${freed} freed`,
  wouldKeepCount: (files: number) =>
    `${files} files would keep their count, which was asked for or is from before there were rules`,
  wouldAffectNone: (files: number) => `of ${files} files, none would change now`,
  wouldDeleteVersions: (count: number, size: string) =>
    `would permanently delete ${count === 1 ? "1 version" : `${count} versions`}, ${size}`,
  wouldShortenVersions: (count: number) =>
    count === 1
      ? "1 version would expire sooner than it does now"
      : `${count} versions would expire sooner than they do now`,
  wouldAbortUploads: (count: number) =>
    `would abort ${count === 1 ? "1 unfinished upload" : `${count} unfinished uploads`}`,
  versionsNotCounted: "may permanently delete versions or abort uploads: this node is too old to count them",
  meansMinutes: (count: number) =>
    count === 1
      ? "1m is 1 minute; for 1 month write 30d"
      : `${count}m is ${count} minutes; for ${count} months write ${30 * count}d`,
  confirmRules: "Change the rules?",
  versionsDeletedPermanently: (count: number) =>
    `${count === 1 ? "1 version" : `${count} versions`} would be deleted permanently.`,
  wouldRevert: (name: string, version: string, replaced?: string) =>
    `would revert ${name} to version ${version}${replaced === undefined ? "" : `, replacing version ${replaced}`}`,
  plannedReverts: {
    head: (time: string) => `would revert to ${time}:`,
    reverted: (count: number) => (count === 1 ? "1 file would be reverted" : `${count} files would be reverted`),
    deleted: (count: number) =>
      count === 1 ? "1 later file would be deleted" : `${count} later files would be deleted`,
    laterNames: (count: number) =>
      count === 1
        ? "1 later name would go (a file renamed within the folder gets its name back; one that is new or moved in from outside would be deleted, and stay in the history)"
        : `${count} later names would go (files renamed within the folder get their names back; those that are new or moved in from outside would be deleted, and stay in the history)`,
  },
  historyIncomplete: (time: string) =>
    `the history is complete only since ${time}: files that were deleted before may be missing, and cannot be named`,
  movedVersionUnavailable: (name: string, version: number) =>
    `version ${version} of ${name} was moved, and is not kept any more where it went, or not open to this key`,
  movedTo: (time: string, name: string) => `moved ${time} to ${name}`,
  restoredLater: (time: string) => `${time}, restored later`,
  unpublishParentHint: (folder: string) => `deposito unpublish ${folder} ends that, with everything in it`,
  unpublishedSubfolder: (folder: string) => `also unpublished  ${folder}`,
  stillPublic: (folder: string) => `${folder} is still public`,
  nothingWasPublic: (folder: string) => `nothing in ${folder} was public`,
  invalidPublicName: (folder: string) => `${folder} cannot be used as a public name`,
  invalidPublicNameHint: "add --as NAME, with 3 to 63 lower-case letters, digits, dots and hyphens",
  keepVersionsHint: (folder: string) => `a rule keeps them: deposito rule set ${folder} --versions 7d`,
  versionsAreKeptHint: (name: string) =>
    `deposito history ${name} shows what is kept; a rule for versions already applies`,
  seeRulesHint:
    "versions are kept only where a rule says so; with the client's own secret, deposito rule ls lists the rules",
  fileRevertUnsupported: "this node is too old to revert one file to a time",
  revertToVersionHint: (name: string) => `deposito history ${name} lists its versions, and --to takes one`,
  confirmRevert: "Revert? Later files are deleted, and stay in the history.",
  undoRevert: (name: string, time: string) => `to undo this: deposito revert ${name} --as-of ${time}`,
  revertsFolderOnly: (name: string) =>
    `${name} is a folder and a file; this is for the folder. For the file: deposito revert ${name} --to VERSION`,
  reverts: {
    head: (time: string) => `reverted to ${time}:`,
    reverted: (count: number) => (count === 1 ? "1 file is what it was" : `${count} files are what they were`),
    deleted: (count: number) => (count === 1 ? "1 later file is deleted" : `${count} later files are deleted`),
    laterNames: (count: number) =>
      count === 1
        ? "1 later name is gone (a file renamed within the folder has its name back; one that is new or moved in from outside is deleted, and stays in the history)"
        : `${count} later names are gone (files renamed within the folder have their names back; those that are new or moved in from outside are deleted, and stay in the history)`,
    unchanged: (count: number) => (count === 1 ? "1 file is unchanged" : `${count} files are unchanged`),
    lost: (count: number) =>
      count === 1
        ? "1 file stays as it is: what it was is not kept any more, or what it is would be lost"
        : `${count} files stay as they are: what they were is not kept any more, or what they are would be lost`,
    busy: (count: number) =>
      count === 1
        ? "1 file stays, because it changed meanwhile"
        : `${count} files stay, because they changed meanwhile`,
  },
  publicAccess: { title: "public", all: "all files", some: "some files", none: "no files", list: "the list of names" },
  notVerifiedYet: "when it was made",
  roles: { leader: "leader", voter: "voter", storage: "storage", learner: "learner" },
  memberships: {
    voter: "is a voter",
    learner: "follows, and catches up",
    leaving: "leaves when others have its replicas",
    removed: "is removed",
  },
  clientStates: { active: "active", disabled: "disabled" },
  draining: "gives its replicas to others, and stays a member",
  drained: "has no replicas left, and stays a member",
  drainBlocked: (node: string) => `${node} keeps replicas that no other node can take:`,
  listUnsafeHint: "deposito status --files lists the files that are not safe, and what to do for each",
  allSafe: "every file is safe",
  cluster: {
    withLeader: (name: string, leader: string, term: number) => `${name}: ${leader} leads, term ${term}`,
    leaderless: (name: string) => `${name}: no leader`,
    quorum: (up: number, voters: number, spare: number) =>
      `${up} of ${voters} voters up; ${spare === 0 ? "not one more may fail" : `${spare} more may fail`}`,
    noQuorum: (up: number, voters: number, needed: number) =>
      `${up} of ${voters} voters up, ${needed} are needed: no file can be deposited or retrieved`,
    replicas: (files: number, present: number, wanted: number) =>
      `${files === 1 ? "1 file" : `${files} files`}, ${present} of ${wanted} replicas present`,
    noncurrentVersions: (count: number, size: string) =>
      `${count === 1 ? "1 former version" : `${count} former versions`} of ${size}`,
    short: (count: number) => `${count} short of replicas`,
    atRisk: (count: number) => `${count} at risk with one replica left`,
    unreadable: (count: number) => `${count} cannot be read now`,
    lost: (count: number) => `${count} lost`,
    counting: "files of nodes that went or came are still being counted",
    certificate: (day: string, node: string) => `the first certificate of the nodes ends on ${day}, that of ${node}`,
    upgradePending: (nodes: string) => `being upgraded: ${nodes} cannot follow the newer rules yet`,
  },
  noLeader: "there is no leader now",

  loggedIn: (clientId: string, endpoints: readonly string[], profile: string) =>
    `You are client ${clientId} at ${endpoints.join(", ")} (profile ${profile}).`,
  secretSaved: (file: string) => `The secret is in ${file}, which only you can read.`,
  saveRecoveryHint: (profile: string) =>
    `Without this client's secret your files cannot be had back: deposito profile recovery ${profile} prints a line to keep elsewhere.`,
  recoveryInvalidated: "Lines of deposito profile recovery from before have ended: keep a new one elsewhere.",
  confirmProfileRemoval: (profile: string) => `Forget the profile ${profile} all the same?`,
  onlySecret: (clientId: string, files: number, size: string) =>
    `only the secret in this profile opens ${files === 1 ? "the file" : `the ${files} files`} (${size}) of client ${clientId}`,
  perhapsOnlySecret: (clientId: string) =>
    `only the secret in this profile opens the files of client ${clientId}, and the cluster does not say now whether there are any`,
  onlySecretHint: (profile: string) =>
    `deposito profile recovery ${profile} prints a line that brings them back; --force forgets the profile without a question`,
  registrationClosed: "only operators can register clients at this cluster",
  registrationClosedHint:
    "deposito login URL --operator asks for the admin token; or get a client from an operator, and add --client-id",
  wrongToken: "this is not the admin token of the cluster; what was kept stays",
  wrongTokenHint: "it is adminToken in the configuration of each node, or DEPOSITO_ADMIN_TOKEN in its secrets",
  renewTokenHint: "deposito login --operator takes the new admin token",
  wrongVariableHint: (name: string) => `${name} is set here, and is wrong: correct it, or unset it to use the profile`,
  noCurrentProfile: "no profile is in use",
  noCurrentProfileHint: (names: readonly string[]) => `deposito profile use NAME, which can be ${names.join(", ")}`,
  profileOverridden: (profile: string) => `Here DEPOSITO_PROFILE still says ${profile}: unset it`,
  previousProfileRenamed: (clientId: string, profile: string) =>
    `Client ${clientId} is still there: --profile ${profile}`,
  questions: { secret: "Secret of this client", adminToken: "Admin token of the cluster" },
  benchStarted: (parallel: number, size: string, seconds: number) =>
    `${parallel} at a time, ${size} each, ${seconds} s for each row`,

  interrupted: "interrupted",
  uploadPaused: (name: string) =>
    `what was sent of ${name} is kept by its node for a day: the same command goes on from there`,
  partialDownloadKept: (name: string, kept: string, size: string) =>
    `${kept} of ${size} are kept here for a day: the same command goes on with ${name} from there`,
  /** Why a connection failed, by the code that the system or the runtime gives. */
  reasons: {
    ECONNREFUSED: "connection refused",
    ECONNRESET: "connection broke",
    UND_ERR_SOCKET: "connection broke",
    ENOTFOUND: "no such host",
    EAI_AGAIN: "host name cannot be looked up now",
    EHOSTUNREACH: "host out of reach",
    ENETUNREACH: "network out of reach",
    ETIMEDOUT: "connection timed out",
    UND_ERR_CONNECT_TIMEOUT: "connection timed out",
    ERR_SSL_WRONG_VERSION_NUMBER: "it speaks http, not https",
    CERT_HAS_EXPIRED: "its certificate has expired",
    ERR_TLS_CERT_ALTNAME_INVALID: "its certificate is for another host",
    DEPTH_ZERO_SELF_SIGNED_CERT: untrusted,
    SELF_SIGNED_CERT_IN_CHAIN: untrusted,
    UNABLE_TO_GET_ISSUER_CERT_LOCALLY: untrusted,
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: untrusted,
  } as Readonly<Record<string, string>>,
  retryingAfterRefusal: (endpoint: string, reason: string) =>
    `${endpoint} cannot do it now: ${reason}; trying on for a while`,
  tryingNextNode: (endpoint: string, reason: string) => `${endpoint} does not answer (${reason}); asking the next node`,
  retryingSoon: (endpoint: string, reason: string) =>
    `${endpoint} does not answer (${reason}); trying again for a while`,
  invalidCaFile: (path: string, reason: string) => `${path} names no authority: ${reason}`,
  noCertificate: "it has no certificate in PEM",
  noResponse: (tried: string) => `no node answered: ${tried}`,
  localPathNotFound: (path: string) => `${path} does not exist here`,
  noFilesUnder: (prefix: string) => `there is no file under ${prefix}`,
  noFilesAtAll: "nothing is deposited yet",
  everythingHint: "deposito get . retrieves everything",
  noFilesUnderHint: "deposito ls shows what there is",
  needsRecursive: (prefix: string) => `${prefix} stands for everything under it`,
  needsRecursiveHint: (prefix: string) => `deposito rm --recursive ${prefix}`,
  needsForce: (prefix: string, count: number, file?: string) =>
    `${file === undefined ? "" : `${file} is a file, and `}${count === 1 ? "1 file is" : `${count} files are`} under ${prefix}, and there is no terminal to confirm on`,
  clientNeedsForce: (client: string, files: number, size: string) =>
    `${client} has ${files === 1 ? "1 file" : `${files} files`}, ${size}, and there is no terminal to confirm on`,
  needsForceHint: "add --force if they shall go",
  emptyInput: (name: string, size: string) => `nothing came from standard input, and ${name} has ${size}: it stays`,
  emptyInputHint: (name: string) =>
    `did the command before the pipe fail? deposito put /dev/null --name ${name} empties the file`,
  linkExpiresEarly: (time: string) => `the link ends with the key that you use, in ${time}`,
  plaintextLink: (url: string) =>
    `the link would lead to ${url}, past the proxy that keeps connections to this cluster private`,
  plaintextLinkHint: "an operator can name the proxy's own address for S3: s3.url in the configuration file",
  notLoggedIn: "no cluster is known here",
  notLoggedInHint: "deposito login http://127.0.0.1:4001, or deposito dev for a cluster of your own",
  needsOperator: "this needs the admin token of the cluster",
  needsOperatorHint: "set DEPOSITO_ADMIN_TOKEN, or keep it with deposito login --operator",
  noProfile: (name: string) => `there is no profile ${name}`,
  noProfileHint: (names: readonly string[]) =>
    names.length === 0 ? "deposito login makes one" : `there are ${names.join(", ")}`,
  cannotPrompt: (variable: string) => `${variable} is not set, and there is no terminal to ask on`,
  cannotPromptHint: (variable: string) => `set ${variable}, or run this on a terminal`,
  rotateAgainHint:
    "deposito profile rotate again: the last one got no answer, and a node may have the new secret already",

  /** What to do about a refusal, by its slug. */
  hints: {
    unreachable: "is the address right, and does a node run there? deposito profile show has the addresses",
    unauthenticated:
      "deposito login again, with --client-id if you know the secret; an operator can give the client a new one",
    forbidden: "what a key may not do needs the client's own secret, and what is for operators DEPOSITO_ADMIN_TOKEN",
    "file-not-found": "deposito ls shows what there is",
    "invalid-name": "deposito ls shows the names that there are, and deposito put --name gives another",
    "no-such-route": "the node is older than this program, or it is another server",
    "unexpected-answer": "is the address that of a node's API, not its S3 port or another server?",
    "node-busy": "a change of nodes is under way; deposito status shows how far it is",
    "node-not-found": "deposito status shows the nodes",
    "precondition-failed": "deposito stat shows how the file is now",
    "file-too-large": "limits.maxFileBytes of the cluster's configuration sets the limit",
    "digest-mismatch": "the bytes were damaged on their way, or changed meanwhile: do it again",
    "size-mismatch": "the file changed while it was read: do it again",
    "replicas-out-of-range": "deposito status shows how many nodes there are",
    "too-many-requests": "wait a little, or do less at a time",
    "no-quorum": "a majority of voters must be up; with the admin token, deposito status shows them",
    "file-lost": "deposit it again with deposito put; deposito stat shows what it was",
    "not-enough-nodes": "deposito status shows which nodes are down; start them, or deposit with fewer replicas",
    "not-enough-space": "ask for fewer replicas, remove files, or add a node",
    "internal-error": "this is a bug; the log of the node has more under the request id",
  } as Readonly<Record<string, string>>,

  init: {
    machines: "Addresses of the machines, such as 10.0.0.1 10.0.0.2 10.0.0.3",
    serviceManager: "What starts the nodes?",
    serviceManagers: {
      systemd: "systemd",
      compose: "Docker, with a compose file",
      none: "something else: only write the configuration",
    },
    noTerminal: "there is no terminal to ask on",
    startHint: (known: string) => `add --start, with one of ${known}`,
    invalidHost: (host: string) => `${host} must be a host name or an IP address, without a port`,
    wildcardAddress: "name the addresses at which others reach the machines",
    duplicateHost: "each machine has one node: name it once",
    invalidHostCount:
      "name three machines, or five: a majority of them must run. deposito node add brings others in later",
    filesExist: (paths: string) => `there already: ${paths}`,
    filesExistHint: "--out names another folder",
    written: (folder: string, files: string) => `${folder} has ${files}.`,
    ports: (clients: string, nodes: number) =>
      `Let clients reach the ports ${clients} of each machine, and the machines each other's port ${nodes}.`,
    copy: (where: string) => `Copy the folder to each machine, and in it, ${where}:`,
    where: {
      systemd: (version: string) => `as root, with deposito ${version} installed`,
      compose: (version: string) => `with the image deposito:${version}`,
      none: (version: string) => `with deposito ${version} installed, as the account that owns /var/lib/deposito`,
    },
    on: (host: string) => `on ${host}`,
    onceRunning:
      "Once all of them run, register the first client. This asks for DEPOSITO_ADMIN_TOKEN from secrets.env:",
    furtherClients: 'Only operators can register clients ("registration": "admin" in cluster.json).',
  },

  menu: {
    role: "Take part as",
    server: "server",
    serverDescription: "keep files on this machine",
    client: "client",
    clientDescription: "deposit and retrieve files",
    quit: "quit",
    port: "Port",
    portTaken: (port: number) => `Port ${port} or ${port + 100} is taken; choose another one`,
    integerRange: (from: number, to: number) => `A whole number from ${from} to ${to}`,
    starting: "Starting …",
    serving: (url: string) => `The server answers at ${url}. Ctrl-C stops it.`,
    dataLocation: (folder: string, secrets: string) =>
      `Its files and its log are in ${folder}; its secrets in ${secrets}, which only you can read.`,
    localOnly: (config: string) => `Only this machine can reach it. For others, change api.host in ${config}.`,
    stopping: "Stopping …",
    serverExited: (log: string) => `The server ended by itself; see ${log}`,
    host: "Host",
    clientId: "Client identifier, to reconnect (empty: a new client)",
    clientIdWithDefault: "Client identifier, to reconnect (-: a new client)",
    invalidClientId: "It looks like 1b4e28ba-2fa1-4d11-883f-0016d3cca427",
    newClient: (clientId: string) => `You are client ${clientId}. With this identifier you can come back.`,
    knownClient: (clientId: string) => `Welcome back, client ${clientId}.`,
    action: "What next?",
    deposit: "deposit a file",
    retrieve: "retrieve a file",
    change: "change a replica count",
    list: "list files",
    path: "Path of the file (empty: back)",
    noFile: "There is no such file here",
    name: "Name of the file",
    nameOrBack: "Name of the file (empty: back)",
    replicas: "Number of replicas",
    sizeAndHash: (size: string, sha256: string) => `Size ${size}, hash ${sha256}`,
    overwrite: (path: string) => `${path} is here already. Replace it?`,
    nothing: "You have deposited nothing yet.",
    bye: "Bye.",
  },
};

/** All that is said to a person who is not reading `--help`: one member for each thing to say. */
export type Texts = typeof english;
