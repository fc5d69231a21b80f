/** English UI strings for making, listing and ending links to folders. Part of `en.ts`. */

import { bytes } from "../../format.ts";

export const folderLinksEn = {
  title: "Folder links",
  help: "To make one, choose Share or Request files on a folder. Links to single files are not listed.",
  none: "There are no links to folders.",
  existing: "Links to this folder and its subfolders",
  view: {
    open: "Share",
    title: (folder: string) => `Share ${folder}`,
    detail:
      "Anyone with the link can see and download the files in this folder and its subfolders, also those that you add later.",
    until: (time: string) => `Anyone with this link can see and download the files until ${time}.`,
    kind: "Shows files",
  },
  upload: {
    open: "Request files",
    title: (folder: string) => `Request files for ${folder}`,
    detail: "Anyone with the link can add files to this folder, but sees none. Each visit gets a subfolder of its own.",
    until: (time: string) => `Anyone with this link can add files until ${time}.`,
    kind: "Receives files",
  },
  durations: { 1: "1 day", 7: "1 week", 30: "30 days", 90: "90 days", 365: "1 year" },
  limit: "Limit for all uploads",
  invalidLimit: "Enter an amount above zero, such as 10 or 1.5.",
  create: "Create link",
  shownOnce: "Copy it now: it is shown only this once.",
  onlyThisMachine:
    "This address works only on this machine. For other people, put in the server's name, or set DEPOSITO_CONSOLE_URL on the server.",
  folder: "Folder",
  kind: "Kind",
  madeBy: "Made by",
  received: "Received",
  receivedOf: (received: number, limit: number) => `${bytes(received)} of ${bytes(limit)}`,
  end: "End",
  endLink: (id: string) => `End link ${id}`,
  endTitle: (folder: string) => `End this link to ${folder}?`,
  endDetail: "The link stops working at once, and its running transfers stop. No file is deleted.",
};

export type FolderLinksText = typeof folderLinksEn;
