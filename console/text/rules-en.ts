/** English UI strings for a folder's settings. Part of `en.ts`. */

import { bytes, count, counted } from "../format.ts";
import { bucketConfigEn } from "./bucket-config-en.ts";

const copies = (amount: number) => (amount === 1 ? "1 file or version" : `${count(amount)} files and versions`);

export const rulesEn = {
  allFiles: "All files",
  settings: "Settings",
  openSettings: "Open settings",
  settingsOf: (folder: string) => `Settings of ${folder}`,
  scope: "They apply to this folder and its subfolders.",
  readOnly:
    "You are signed in with a key that has limited rights or expires, so you can see these settings but not change them. To change them, sign in as an administrator.",
  change: "Change",
  apply: "Apply",
  publicAccess: "Public access",
  ownRules: "Own rules",
  reset: "Reset",
  resetHelp:
    "Removes these rules, so that the folder inherits them again. Encryption, the lock and public access stay as they are.",
  noRemotes: "The cluster's administrator must add a remote first",
  lockTopLevel: "Can be set only on a bucket",
  except: (folders: string) => `Set separately in ${folders}`,
  trash: (period: string) => `Those from before S3 versioning stay for ${period}`,
  others: (amount: number) => `${count(amount)} more`,
  sources: {
    own: "Set here",
    inherited: (folder: string) => `Inherited from ${folder}`,
    default: "Default",
    versioning: "Default with S3 versioning",
  },

  config: bucketConfigEn,
  bucket: {
    keys: {
      title: "S3 keys",
      help: "Programs that were written for MinIO may name the object a.png as /a.png. With MinIO's keys both names reach the same object, and the same policies apply to them.",
      s3: "Keep leading slashes, as Amazon S3 does",
      minio: "Drop leading slashes, as MinIO does",
    },
    uploads: {
      idle: "Discard when idle for",
      age: "Discard when older than",
      afterIdle: (period: string) => `Discarded when idle for ${period}`,
      byRule: "A lifecycle rule limits their age.",
      noneNow: "No upload is discarded now.",
      atMost: (uploads: number) =>
        `Up to ${counted(uploads, "unfinished upload")} will be discarded. This cannot be undone.`,
    },
    quota: {
      title: "Quota",
      help: "The most that this bucket may hold. A lower quota deletes nothing, but refuses uploads that need more space.",
      none: "None",
    },
  },

  kinds: {
    keepVersionsDays: {
      title: "Earlier versions",
      help: "They let you restore a file that was replaced or deleted.",
      set: "Keep for",
    },
    deleteAfterDays: {
      title: "Expiry",
      help: "Deletes old files automatically. A file's age counts from its last upload or move.",
      set: "Delete files after",
    },
    replicas: {
      title: "Replicas",
      help: "How many copies of each file are kept, each in a different place. More copies survive more failures, and take more space.",
      set: "Keep of each file",
    },
    later: {
      title: "Replicas later",
      help: "Changes the number of copies when files get old, usually to save space. A file's age counts from its last upload or move.",
      set: "Change to",
    },
    remote: {
      title: "Remote",
      help: "Keeps one of each file's replicas, encrypted, in an S3 service outside the cluster.",
      set: "Keep one replica on",
    },
    endUploadsAfterDays: {
      title: "Unfinished uploads",
      help: "An S3 program that is interrupted can leave parts of an upload behind, which take space.",
      set: "Discard them after",
    },
    encryption: {
      title: "Encryption",
      help: "Encrypts new files on the cluster's disks. You read them as usual. Names, sizes and metadata are not hidden.",
      set: "Encrypt new files",
    },
    lock: {
      title: "Lock",
      help: "Protects files against mistakes and ransomware (S3 Object Lock). If a locked file is deleted or replaced, it stays as an earlier version until its lock ends.",
      set: "Lock each new file for",
    },
  },
  values: {
    deleteAfterDays: { off: "Never", on: (period: string) => `Deleted after ${period}` },
    endUploadsAfterDays: { off: "No age limit", on: (period: string) => `Discarded after ${period}` },
    replicas: (replicas: number) => counted(replicas, "replica"),
    onRemote: (replicas: number, name: string) => `${replicas === 1 ? "only" : "one of them"} on ${name}`,
    andBackup: (name: string) => `and a backup on ${name}`,
    clusterDefault: "The cluster's default",
    later: {
      off: "No change",
      on: (replicas: number, period: string) => `${counted(replicas, "replica")} after ${period}`,
    },
    remote: { off: "None", on: (name: string) => `One replica on ${name}` },
    encryption: { off: "Off", on: "New files are encrypted" },
    lock: {
      off: "Off",
      onRequest: "On request",
      on: (period: string, mode: string) => `New files for ${period} (${mode})`,
    },
    public: { all: "Public", some: "Partly public", none: "Private", hidden: "Not shown to this key" },
  },
  fields: {
    replicas: "Replica count",
    after: "after",
    remote: "Name of the remote",
    amount: "Period",
    unit: "Unit",
    units: { year: "years", day: "days", hour: "hours", minute: "minutes", second: "seconds" },
    mode: "Who can end a lock early",
    modes: { governance: "Governance: can be ended early", compliance: "Compliance: nobody can end it" },
    lockOnRequest: "Lock a file only when an S3 program asks for it",
    invalid: (max: number) => `Enter a whole number from 1 to ${count(max)}, in digits only.`,
  },

  checking: "Checking what this would do…",
  ifApplied: "If you apply this:",
  consent: "I understand, and want to apply it",
  effects: {
    none: (files: number) =>
      files === 0
        ? "Nothing changes now: there are no files yet."
        : `Nothing changes now for ${counted(files, "file")}.`,
    "delete-files": (files: number, size: number) => `${counted(files, "file")} (${bytes(size)}) will be deleted now.`,
    "delete-versions": (versions: number, size: number) =>
      `${counted(versions, "earlier version")} (${bytes(size)}) will be deleted for good. This cannot be undone.`,
    "shorten-versions": (versions: number) =>
      `${counted(versions, "earlier version")} will stay for now, but not as long as before.`,
    "abort-uploads": (uploads: number) =>
      `${counted(uploads, "unfinished upload")} will be discarded. This cannot be undone.`,
    "earlier-expiry": "An enclosing folder's rule will take over, and delete files or unfinished uploads earlier.",
    recount: (files: number, toCopy: number, toFree: number) =>
      `The replica count of ${counted(files, "file")} will change: ${bytes(toCopy)} to copy, ${bytes(toFree)} to free.`,
    "stay-plain": (files: number, versions: number) =>
      `${counted(files, "file")} and ${counted(versions, "earlier version")} stay plain until an administrator encrypts existing files, on the Cluster page.`,
    "keep-count": (files: number) =>
      `The replica count of ${counted(files, "file")} will stay, because it was chosen for the file, is locked, or is older than rules.`,
    upload: (amount: number, size: number) => `${copies(amount)} (${bytes(size)}) will be copied to a remote.`,
    return: (amount: number, size: number) => `${copies(amount)} (${bytes(size)}) will be taken off a remote.`,
    "only-on-remote": (amount: number, size: number) =>
      `${copies(amount)} (${bytes(size)}) will be only on the remote. What the remote loses is gone.`,
    "cold-rule": (name: string) =>
      `With 1 replica, a file is only on ${name}, and cannot be read while ${name} is down.`,
    locksStay: (files: number) => `No lock is added to or taken from the ${counted(files, "file")} already here.`,
  },
  cautions: {
    expiry: (age: string, restorable: string | undefined) =>
      `From now on, files are deleted without asking after ${age}. ${restorable === undefined ? "This folder keeps no earlier versions, so they cannot be restored." : `You can restore them from the trash for ${restorable}.`}`,
    "no-history": "From now on, a file that is replaced or deleted cannot be restored.",
    encryption:
      "From now on, new files are encrypted, and are lost if the cluster's administrator loses the encryption key. Existing files stay as they are.",
    "no-encryption": "From now on, new files are stored unencrypted. Existing files do not change.",
    "one-replica": "A file with 1 replica is lost if its disk fails.",
    "lock-stays":
      "The lock can never be turned off, only stopped for new files. It also turns on S3 versioning for good: S3 versions count towards your quota, and are kept for 100 years unless you limit them afterwards.",
    governance: "A locked file cannot be moved or erased. A key that may write can end its lock early, through S3.",
    compliance: "Until its lock ends, nobody can move or erase a locked file: neither you nor any administrator.",
  },
};
export type RulesText = typeof rulesEn;
