/** English UI strings for users and their rights. Part of `access-en.ts`. */

import { englishReasons } from "../../client/display/access-answer.ts";

export const usersEn = {
  title: "Users",
  help: "A user signs in with a name and a password, here and in S3 programs, and works in the folders that you choose.",
  none: "No users yet.",
  add: "Add user",
  addDetail: "You can change the password and the rights later.",
  generate: "Generate",
  passwordHelp: "At least 8 characters.",
  handOver: (name: string) => `Pass this on to ${name}`,
  handOverDetail:
    "The password will not be shown again. In S3 programs, the user is the access key and the password is the secret key.",
  actionsFor: (name: string) => `Actions for ${name}`,
  save: "Save",

  rights: "Rights",
  rightsHelp: "A folder includes its subfolders. Enter / for all files.",
  addFolder: "Add folder",
  removeRow: (position: number) => `Remove row ${position}`,
  noSuchBucket: (bucket: string) =>
    `There is no bucket named ${bucket}. Is it misspelled? If you go ahead, its row applies to whatever gets this name later.`,
  editRights: "Edit rights",
  rightsOf: (name: string) => `Rights of ${name}`,
  editDetail: "Changes apply at once, also where the user is signed in.",
  noRights: "no rights",
  conflicts: {
    "denied-above": (folder: string) => `“No access” for ${folder} overrides this row. Remove one of the two.`,
    "more-above": (folder: string) =>
      `The row for ${folder} already allows more here. Only “no access” takes rights away.`,
    "not-in-policy": "A group or policy cannot have this right here. Choose another, or give it to each user.",
    "not-with-denial": "A key cannot combine this right with “no access”. Choose another, or add a user instead.",
  },
  actions: {
    list: "list",
    get: "download",
    add: "add",
    put: "replace",
    delete: "delete",
    lock: "lock",
    bucket: "manage buckets",
    configure: "set rules and publish",
  },
  policies: "Attached policies",
  policiesHelp:
    "What they allow adds to the rights above. What they deny overrides those rights. No policy makes an administrator, not even consoleAdmin: use the user's menu for that.",
  withPolicies: (names: string) => `Attached policies: ${names}`,

  check: {
    open: "Check access",
    title: (name: string) => `What can ${name} do?`,
    help: "The answer names the right or statement that decides. Enter / for all files.",
    other: "another S3 action",
    s3Action: "Name in S3",
    action: "Action",
    path: "File or folder",
    submit: "Check",
    answers: { allowed: "Allowed", refused: "Refused", depends: "It depends" },
    reasons: englishReasons,
  },

  newPassword: "New password",
  newPasswordOf: (name: string) => `New password for ${name}`,
  newPasswordDetail:
    "The old password and the user's links to single files stop working at once, and the user is signed out everywhere. Their keys and links to folders keep working.",
  publishedPassword: "This user has a published default password, and is refused until you set a new one.",
  gainsRights: "With the new password, the user gets these rights:",
  remove: (name: string) => `Remove user ${name}?`,
  removeDetail: "The user is signed out everywhere, and their keys and shared links stop working. Their files stay.",
  signOut: "Sign out everywhere",
  signOutUser: (name: string) => `Sign out ${name} everywhere?`,
  signOutDetail:
    "Their sessions, temporary keys and links to single files end. Their links to folders, and the keys that they made for programs, keep working.",
  fromProvider: (issuer: string, subject: string) => `Signs in through ${issuer} as ${subject}`,
  removePersonDetail:
    "Their sessions, keys and shared links stop working. Their files stay. They can sign in again through the provider: to prevent that, disable them instead.",

  yours: "Your rights",
  yoursHelp: "An administrator can change your rights.",
  noRightsTitle: "You have no rights yet",
  noRightsDetail: "Ask the person who added you to give you a folder. It will then appear here.",
};
