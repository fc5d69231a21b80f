/**
 * English UI strings for errors. Each says what happened, and the next step in the console. `state/explain-error.ts`
 * chooses among them. Part of `en.ts`.
 */

const corrupted = "The data was corrupted in transit. Try again.";
const proxyInterferes = "A proxy in front of the server refused or changed the request. Tell the server's operator.";

export const problemsEn = {
  unreachable: "This node is not responding.",
  digest: corrupted,
  overQuota:
    "This would exceed your quota. Delete files or earlier versions, or ask the cluster's administrator to raise it.",
  proxySize:
    "A proxy in front of the server refused an upload of this size. Ask its administrator to raise the limit (in nginx, client_max_body_size).",
  uploadCutOff:
    "The upload was cut off, although the server responds. A proxy may limit the size of uploads (in nginx, client_max_body_size).",
  unexpected: "Something went wrong. Check your connection, and try again.",
  browserFull: "This browser has no space left for the file. Free some space on this device, and try again.",
  /** Why an upload is being retried, if a node has responded. */
  notYet: "the server cannot take it yet",
  technical: "Technical details",
  downloadFailed: (name: string) => `The download of ${name} failed`,
  /** A guest has no other pages, and knows no administrator. */
  guest: {
    refused: "This link does not allow that, or has ended. Ask the person who sent you the link.",
    missing: "This file is no longer available. Ask the person who sent you the link.",
    noRoom: "There is no room for this file. Tell the person who sent you the link.",
    unavailable: "The server cannot do this right now. Try again later.",
  },
  causes: {
    locked: "This version is locked. Its details show when the lock ends.",
    held: "This version is under a legal hold. Ask an administrator to end the hold first.",
    needsToken: "The backup is protected, so this needs the admin token. Sign out, and choose “Use the admin token”.",
    secretRule: "This password or secret is too short, too long, or has a space at one end. Choose another.",
    nameRule: "A name needs 3 to 128 characters, without spaces, accents or any of : / , =",
    bucketName: "A bucket's name needs 3 to 63 lower-case letters, digits, dots or hyphens.",
    publicBlock: "This bucket blocks public access. Ask an administrator to remove the block first.",
    needsUpgrade: "This needs a newer release on every node. Ask the server's operator to finish the upgrade.",
    needsBackup: "A mirror copies the backup, and there is none. Choose “Set up backup” first.",
    hasBackup: "The server has a backup already. For a second store, choose “Add mirror” on the Cluster page.",
    hasMirrors: "This backup has mirrors. Remove those first, on the Cluster page.",
    storeInUse: "Another server or remote uses this location. Choose another bucket or folder.",
    nestedMove: "A subfolder is in the way of this move. Rename that subfolder first.",
    policyStays:
      "The bucket's policy denies access to these files, and would stay behind. First give the destination the same denial.",
    busyMoving: "This folder is being moved. Try again when that has ended.",
    bucketQuota:
      "This would exceed the bucket's quota. Delete some of its files, or have the quota raised in its settings on the Buckets page.",
    noPolicy: "Your account has no rights on this server. Ask an administrator to give it a policy.",
    personDisabled: "Your account is disabled on this server. Ask an administrator.",
  },
  codes: {
    "invalid-name": "This name is not allowed. Choose a shorter or simpler one.",
    "invalid-header": "The server cannot use a value that this page sent. Reload the page, and try again.",
    "invalid-query": "The server cannot use this search or selection. Change it, and try again.",
    "invalid-body": "The server does not accept one of these values. Check what you entered, and try again.",
    unauthenticated: "The server does not accept your credentials. Sign in again.",
    forbidden: "You are not allowed to do this. Ask an administrator.",
    "file-not-found": "This file is no longer there. If it was deleted, look in Trash.",
    "upload-not-found": "The server no longer has this unfinished upload. Upload the file again.",
    "node-not-found": "This node is not in the cluster. The Cluster page lists the nodes.",
    "key-not-found": "This user, key, group, policy or link does not exist. The Access page lists those that do.",
    "bucket-not-found": "This bucket does not exist. The Buckets page lists those that do.",
    "bucket-not-empty": "This bucket still has files, S3 versions or unfinished uploads. Delete those first.",
    "folder-not-found": "This folder does not exist. Create it first.",
    locked: "Another program has locked this file. Close it there, and try again.",
    "lock-not-found": "This lock has already ended.",
    "client-not-found": "This client does not exist. The Access page lists those that do.",
    "remote-unknown": "This backup or remote does not exist. The Cluster page lists those that do.",
    "remote-unusable":
      "The S3 store cannot be used. Check its address, region, bucket and key, and that the server can reach it.",
    "webhook-unknown": "This webhook does not exist. The Cluster page lists those that do.",
    "webhook-unusable": "The webhook cannot be used. Check its address, and that the server can reach it.",
    "provider-unusable": "The identity provider cannot be used now. Sign in with a password, or try again later.",
    "encryption-not-set-up": "The server has no encryption key. Ask its operator to set one up.",
    "encryption-key-missing":
      "This node lacks the encryption key. Open the console on another node, or tell the server's operator.",
    "customer-key-needed":
      "The program that uploaded this file encrypted it with a key of its own. Open the file with that program.",
    "consent-required": "Nothing was changed, because this needs your confirmation. Try again.",
    "name-taken": "This name is taken. Choose another.",
    "limit-reached": "A limit has been reached. Remove items that you no longer need, and try again.",
    "no-such-route": "The server does not offer this. It may run another release, so reload the page.",
    "upload-timeout": "The upload paused for too long. Check your connection, and try again.",
    "node-busy":
      "The cluster cannot do this now. See on the Cluster page what is under way, and try again when that has ended.",
    "upload-conflict": "This file is also being uploaded elsewhere. Close the other tab, and try again.",
    "already-a-member": "This node is in the cluster already. The Cluster page shows it.",
    "last-voter": "The cluster needs this node, which is its last voter. Invite another machine first.",
    "file-lost": "The content of this file is lost. Upload it again, or ask an administrator to look in the backup.",
    "precondition-failed":
      "This does not fit the present state, which somebody may have changed. Reload the page, and check before you try again.",
    "file-too-large":
      "This file is larger than is allowed here. Choose a smaller one, or ask an administrator to raise the limit.",
    "unsupported-media-type": "The server does not accept this type of content here. Choose another file.",
    "range-not-satisfiable": "The file changed while it was being read. Open it again.",
    "node-mismatch": "The node is not the one that was expected. Check its name and address.",
    "replicas-out-of-range": "This number of replicas is not possible here. Choose another.",
    "upload-unreachable": "The node that holds this upload is not responding. Try again when it is back.",
    "too-many-requests": "There were too many requests or attempts. Wait a moment, and try again.",
    "headers-too-large": "The request is too long. Shorten the name or the search, or delete this site's cookies.",
    "internal-error": "The server failed. Give its operator the request ID below.",
    "no-quorum": "The cluster cannot handle the request right now. Try again in a moment.",
    "not-enough-nodes": "Too few nodes are responding. Try again later. The Cluster page shows which nodes are down.",
    "node-unreachable": "A node did not respond in time. Check it on the Cluster page, and try again.",
    "not-enough-space":
      "There is not enough space. Delete files, empty the trash, or ask an administrator for more space.",
    "unexpected-answer":
      "A proxy or another server answered in place of deposito. Try again later, or tell the server's operator.",
    "invalid-request": corrupted,
    "digest-mismatch": corrupted,
    "size-mismatch": corrupted,
    "checksum-mismatch": corrupted,
    "method-not-allowed": proxyInterferes,
    "expectation-failed": proxyInterferes,
  },
};

export type ProblemsText = typeof problemsEn;
