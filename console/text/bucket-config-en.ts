/** English UI strings for a bucket's versioning, lifecycle rules and subscriptions. Part of `rules-en.ts`. */

import { count } from "../format.ts";

const counted = (amount: number, noun: string) =>
  amount === 0 ? "None" : `${count(amount)} ${noun}${amount === 1 ? "" : "s"}`;

export const bucketConfigEn = {
  more: "More settings",
  policy: "Who may do what here, as JSON",
  add: "Add",
  remove: "Remove",
  removes: (item: string) => `To be removed: “${item}”`,
  summary: {
    unless: (value: string) => `${value}, except:`,
    bothLimits: (age: string, idle: string) => `Discarded after ${age}, or when idle for ${idle}`,
    suspended: (period: string) => `Existing S3 versions have a period of ${period}`,
  },
  scope: {
    files: (filters: string) => (filters === "" ? "All files" : `Files ${filters}`),
    prefix: (prefix: string) => `starting with ${prefix}`,
    suffix: (suffix: string) => `ending with ${suffix}`,
    tag: (tag: string) => `tagged ${tag}`,
    larger: (size: string) => `larger than ${size}`,
    smaller: (size: string) => `smaller than ${size}`,
  },
  versions: {
    none: "Not kept",
    all: "All, with no time limit",
    newest: (versions: number) => `The newest ${count(versions)}`,
    atMost: (newest: string, period: string) => `${newest}, for at most ${period}`,
    keepNewest: "Keep the newest",
    number: "Number of versions",
    ofEachFile: "of each file, besides the current one",
    hourly: "Further versions are deleted about once an hour.",
    becomes: (before: string, after: string) => `Earlier versions from now on: “${after}” instead of “${before}”.`,
  },
  versioning: {
    title: "S3 versioning",
    help: "Keeps deleted and replaced files as S3 versions, which S3 programs can list and read.",
    states: { off: "off", enabled: "enabled", suspended: "suspended" },
    enable: "Enable",
    suspend: "Suspend",
    cautions: {
      enabled:
        "This enables S3 versioning, which can be suspended but not turned off. Its versions count towards the quota, and stay when the disk is full. Those already in the trash stay until their trash period ends.",
      suspended: "Existing S3 versions stay. New files get no S3 versions.",
    },
  },
  lifecycle: {
    title: "Other lifecycle rules",
    count: (rules: number) => counted(rules, "rule"),
    help: "Fill in at least one thing for the rule to do, and leave the rest empty. The current file is not counted among its S3 versions. Rules run about once an hour, so extra versions can stay until then.",
    more: "More filters and actions",
    disabled: "Disabled",
    fields: {
      keepsNewest: "S3 versions to keep of each file",
      deleteVersionsAfterDays: "Delete S3 versions after (days)",
      deleteAfterDays: "Delete current files after (days)",
      prefix: "Only names starting with (as in logs/)",
      largerThanBytes: "Only larger than (bytes)",
      smallerThanBytes: "Only smaller than (bytes)",
      deleteOnDate: "Delete current files from (UTC)",
      endUploadsAfterDays: "Discard unfinished uploads after (days)",
      storageClass: "Move to (a remote, or REPLICAS_2)",
      afterDays: "Move after (days)",
      deleteLoneMarkers: "Remove delete markers that hide no version",
      id: "Name of the rule",
      enabled: "The rule is enabled",
    },
    tag: {
      add: "Filter by a tag",
      key: (number: number) => `Name of tag ${number}`,
      value: (number: number) => `Value of tag ${number}`,
    },
    does: {
      expire: (period: string) => `delete after ${period}`,
      expireOn: (day: string) => `delete from ${day} on`,
      keep: (versions: number) => `keep ${counted(versions, "S3 version")}`,
      expireOthers: (period: string) => `delete the others after ${period}`,
      expireVersions: (period: string) => `delete S3 versions after ${period}`,
      markers: "remove delete markers that hide no version",
      uploads: (period: string) => `discard unfinished uploads after ${period}`,
      transition: (target: string, period: string) => `move to ${target} after ${period}`,
    },
    problems: {
      number: "Enter days, versions and bytes as whole numbers, in digits only.",
      transition: "To move files, say both where and after how many days.",
      "read-only":
        "This disabled rule has parts that the console cannot show. Change it with an S3 program, or remove it.",
    },
    fromNowOn: (rule: string) => `From now on, this happens without asking. ${rule}`,
    noHistory: "This bucket keeps no earlier versions, so the deleted files cannot be restored.",
    noVersions: "S3 versioning is off. Enable it, or the bucket has no S3 versions to keep.",
  },
  events: {
    title: "Events",
    count: (subscriptions: number) => counted(subscriptions, "subscription"),
    help: "Tells a program of changes from now on, for example so that it makes thumbnails. The filters are case-sensitive.",
    noWebhooks: "An administrator must first add a webhook on the Cluster page",
    webhook: "Webhook",
    when: "Send an event when a file is",
    created: "added or changed",
    removed: "deleted",
    prefix: "Only names starting with (as in new/)",
    suffix: "Only names ending with (as in .jpg)",
    tell: (webhook: string, events: string) => `tell ${webhook} when ${events}`,
    noEvents: "Choose at least one event.",
    noWildcards: "Filters have no wildcards. Write .jpg, not *.jpg.",
  },
};
export type BucketConfigText = typeof bucketConfigEn;
