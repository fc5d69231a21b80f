/** English UI strings for users, keys, clients and the "what if" panel. Part of `en.ts`. */

import { bytes, count, percent } from "../format.ts";
import { administratorsEn } from "./administrators-en.ts";
import { groupsEn } from "./groups-en.ts";
import { policiesEn } from "./policies-en.ts";
import { publishingEn } from "./publish-en.ts";
import { usersEn } from "./users-en.ts";

export const accessEn = {
  publishing: publishingEn,
  administrators: administratorsEn,
  users: usersEn,
  groups: groupsEn,
  policies: policiesEn,
  consoleAddress: "Console",
  whatIf: {
    title: "What if nodes go offline?",
    choose: "Select nodes to see which files would become unreachable.",
    hostedRemote: (name: string) => `The remote ${name} is on the same disk or machine, and would be gone too.`,
    noMajority: "The cluster would lose its majority. Uploads and downloads would fail until enough voters are back.",
    noKey: "Uploads and downloads would fail. No remaining node has the encryption key.",
    noVoterWithKey: "Events and remotes would stop. No remaining voter has the encryption key.",
    noWrites: "Uploads would fail. Too few running nodes with free space would remain for the default replica count.",
    unreachable: (files: number) =>
      `${files === 1 ? "1 file" : `${count(files)} files`} would be unreachable, and would be lost if none of these nodes came back.`,
    atRisk: (files: number) => `${files === 1 ? "1 file" : `${count(files)} files`} would have only one replica left.`,
    noImpact: "All files would stay available, and none would be at risk.",
    folder: "Folder",
    unreachableColumn: "Unreachable",
    atRiskColumn: "At risk",
  },

  title: "Keys",
  help: "Give each program its own key, with only the rights that it needs.",
  connection: { endpoint: "Endpoint", region: "Region", pathStyle: "Path style", on: "on" },
  limited: "You are signed in with this key, which cannot create other keys.",
  none: "No keys yet.",
  name: "Key",
  ofUser: (user: string) => `Key of ${user}`,
  ofKey: (key: string) => `Belongs to the key ${key}`,
  ownHelp:
    "Create a key for each of your programs, so that none needs your password. A key never has more rights than you.",
  rootUser: "Root user",
  adminChoice: "Administrator: also manages users, passwords and keys, sets rules and publishes",
  rights: {
    read: "read only",
    add: "read and add new files",
    replace: "read, add and replace, not delete",
    write: "read, write and delete",
    full: "everything, also rules and publishing",
    none: "no access",
  },
  folder: "Folder",
  allFiles: "all files",
  expires: "Expires",
  never: "never",
  lastUsed: "Last used",
  unused: "never",
  usedRecently: "just now",

  create: "Create key",
  writesAll: "This key can read, replace and delete the files of every bucket. To limit it, name a folder above.",
  createDetail: "The secret is shown only once, in the next step.",
  label: "Name",
  expiryOptions: { "": "Never", 1: "In 1 day", 7: "In 7 days", 30: "In 30 days", 365: "In 1 year" },
  created: "Key created",
  createdHelp: "Save the secret now. It will not be shown again.",
  keyId: "Access key ID",
  generatedId: "Leave it empty for a random one",
  secret: "Secret",
  secretSaved: "I have saved it",
  programs: {
    title: "Set up an S3 program",
    commandsFor: (program: string) => `Commands for ${program}`,
    help: "Paste these lines into a shell such as bash or zsh. They save the key, and then list its files.",
    noS3: "This node does not serve S3, so there are no settings for aws, rclone or mc.",
  },

  remove: "Remove",
  removeKey: (name: string) => `Remove key ${name}?`,
  removeKeyDetail:
    "The key stops working immediately. Its requests in progress are aborted, and its shared links stop working.",

  clients: "Clients",
  clientsHelp:
    "A user shares your folders. A client is for somebody who needs their own file names and quota: you do not see each other's files.",
  addClient: "Add client",
  clientAdded: "Pass these on now: the secret will not be shown again. They sign in with them as user and password.",
  client: "Client",
  files: "Files",
  size: "Size",
  state: "Status",
  states: { active: "active", disabled: "disabled" },
  disable: "Disable",
  enable: "Enable",
  removeClient: (name: string) => `Remove client ${name}?`,
  removeClientDetail: (files: number, size: number) =>
    `This permanently deletes the client, its keys and ${files === 1 ? "1 file" : `${count(files)} files`} (${bytes(size)}). Its trash and S3 versions are deleted too.`,
  clientHasGrown:
    "Nothing was removed, because the client has stored more since this dialog opened. Check the new figures above. If they keep growing, disable the client first.",
  removing: (remaining: number) => `Files remaining: ${count(remaining)}`,

  quota: {
    title: "Quota",
    none: "none",
    used: (quota: number, fraction: number) => `${bytes(quota)}, ${percent(fraction)} used`,
    edit: (name: string) => `Quota of ${name}`,
    detail: (used: number) =>
      `This client uses ${bytes(used)}. Each file and S3 version counts once, whatever its replica count.`,
    unit: "Unit",
    save: "Save",
    invalid: "Enter a number above 0, such as 500 or 1.5. Leave it empty for no quota.",
    unlimited: "Without a quota, the client can use all free space.",
    remaining: (size: number) => `The client can add ${bytes(size)}.`,
    exceeded: (size: number) =>
      `The client is ${bytes(size)} over this quota. Its files are kept, but it cannot add more until it frees space.`,
  },

  invite: {
    title: "Invite machine",
    detail: "You get one line to run on the new machine. The machine then joins this cluster and stores replicas.",
    expiryOptions: { 3600: "In 1 hour", 86400: "In 1 day", 604800: "In 7 days" },
    create: "Create invitation",
    created: "Invitation created",
    paste: (until: string) =>
      `Run this line on the new machine, with an empty directory in place of /data. It works once, until ${until}.`,
    command: "Command for the new machine",
    keepSecret: "Whoever runs it first gets full control of the cluster, so send it like a password.",
    needsTls:
      "The cluster serves HTTPS. Put the new machine's public.crt and private.key into the directory of --certs-dir.",
    mustReach: (addresses: string) => `The new machine must reach ${addresses}, and be reachable on its own peer port.`,
    localOnly: (addresses: string) =>
      `The cluster listens only on ${addresses}, so no other machine can join it. To change that, restart its servers on an address of your network.`,
  },
};
export type AccessText = typeof accessEn;
