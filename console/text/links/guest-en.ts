/** English UI strings for the guest of a link, and for a user who may only upload. Part of `en.ts`. */

import { bytes, count, counted } from "../../format.ts";

export const guestEn = {
  until: (time: string) => `This link works until ${time}`,
  totals: (files: number, size: number) => `${counted(files, "file")}, ${bytes(size)}`,
  counting: "Counting the files…",
  downloadAll: "Download all",
  sendTo: "Send files to",
  yourName: "Your name (optional)",
  left: (left: number, limit: number) => `${bytes(left)} of ${bytes(limit)} left`,
  dropHere: "Drop files or folders here",
  choose: "Choose files",
  unseen:
    "You cannot see the files in this folder. If a large upload is interrupted, choose the file again in this tab to continue.",
  overLimit:
    "This link has too little space left for these files. Ask the person who sent it for a link with a higher limit.",
  notOpened: "The link could not be opened",
  over: { unknown: "This link does not work", expired: "This link has expired", ended: "This link has been ended" },
  checkLink:
    "It has expired, was ended, or is incomplete. Check that you copied all of it, or ask the person who sent it for a new one.",
  askAgain: "Ask the person who sent it for a new one.",
  unsent: (files: number, all: number) => `Not uploaded: ${count(files)} of ${counted(all, "file")}.`,
};
