import { bytes, count } from "../format.ts";

/** The words of keys and clients. */
export const accessEn = {
  whatIf: {
    title: "What if nodes are switched off?",
    choose: "Choose them, and see which files would be out of reach.",
    noMajority: "No majority of the voters would be left: nothing could be deposited or retrieved until one is back.",
    unreachable: (files: number) =>
      `${files === 1 ? "1 file" : `${count(files)} files`} would be out of reach, and lost if none of these nodes came back.`,
    atRisk: (files: number) => `${files === 1 ? "1 file" : `${count(files)} files`} would have one replica left.`,
    noImpact: "Every file could be read, and none would be at risk.",
    folder: "Folder",
    unreachableColumn: "Out of reach",
    atRiskColumn: "At risk",
  },

  title: "Keys",
  help: "A key stands for your own id and secret in any program, S3's included, and can do less. Give each device its own.",
  limited: "You are signed in with this key. It cannot make others.",
  none: "There are no keys yet.",
  name: "Key",
  can: "May",
  rights: {
    read: "read",
    add: "read, and add new files",
    write: "read, change and delete",
  },
  folder: "Folder",
  allFiles: "all files",
  expires: "Ends",
  never: "never",
  lastUsed: "Last used",
  unused: "not yet",

  create: "New key",
  createDetail: "Its secret is shown once, after this.",
  label: "Your name for it",
  folderHelp: "Such as photos/. Leave it empty for all files.",
  expiryOptions: { "": "Never", 1: "In a day", 7: "In a week", 30: "In 30 days", 365: "In a year" },
  created: "The new key",
  createdHelp: "This is the only time that the secret is shown.",
  keyId: "Id, or access key",
  secret: "Secret",
  secretSaved: "I have kept it",

  remove: "Remove",
  removeKey: (name: string) => `Remove the key ${name}?`,
  removeKeyDetail: "It opens nothing any more. What it has under way is cut off, and its links end.",

  clients: "Clients",
  client: "Client",
  files: "Files",
  size: "Size",
  state: "State",
  states: { active: "active", disabled: "disabled" },
  disable: "Disable",
  enable: "Let in again",
  removeClient: (name: string) => `Remove the client ${name}?`,
  removeClientDetail: (files: number, size: number) =>
    `${files === 1 ? "Its file" : `All its ${count(files)} files`}, ${bytes(size)}, and its keys are removed for good.`,
  removing: (remaining: number) => `${count(remaining)} files are left`,
};
export type AccessText = typeof accessEn;
