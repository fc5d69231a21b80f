/** English UI strings for the Buckets page and *Free space*. Part of `en.ts`. */

import { spaceLabels } from "../../../client/display/space.ts";
import { bytes, count, counted } from "../../format.ts";

export const bucketsEn = {
  space: spaceLabels.en,
  columns: { bucket: "Bucket", space: "Space", backup: "Backup" },
  none: "There are no buckets yet.",
  outside: "Files outside buckets",
  deleted: "Deleted",
  notInS3: "Not in S3",
  addUp: "Add up all buckets",
  folderRules: "Rules of other folders",
  earlierTake: (size: number) => `Earlier versions of deleted and replaced files take ${bytes(size)}.`,
  free: {
    action: "Free space",
    title: (folder: string) => `Free space in ${folder}`,
    counting: "Counting what would be deleted",
    amount: {
      versions: (amount: number, size: number) => `${counted(amount, "earlier version")} (${bytes(size)})`,
      uploads: (amount: number, size: number) => `${counted(amount, "unfinished upload")} (${bytes(size)})`,
    },
    effect: {
      versions: "This includes the trash. Deleted and replaced files can no longer be restored.",
      uploads: "A program that is still uploading may have to start again.",
    },
    choose: "Choose what to delete. Current files stay.",
    nothing: "There is nothing to delete.",
    confirm: "Delete permanently",
    stop: "Stop",
    deleted: (amount: string) => `Deleted ${amount}.`,
    locked: (amount: number) => `${counted(amount, "locked version")} ${amount === 1 ? "stays" : "stay"}.`,
    newer: (amount: number) => `${count(amount)} came or changed after the preview, and stayed.`,
    interrupted:
      "This did not finish, and may have deleted more than is shown. Open Free space again to see what is left.",
  },
};
