/**
 * The console's English UI strings. A string with parameters is a function. The shape of this object is the `Text`
 * type, which every translation must match.
 */

import { stateLabels } from "../../client/display/state-labels.ts";
import { count } from "../format.ts";
import { accessEn } from "./access-en.ts";
import { actionsEn } from "./actions-en.ts";
import { checkBackupEn } from "./backup/check-en.ts";
import { protectionEn, removeBackupEn } from "./backup/history-en.ts";
import { mirrorsEn } from "./backup/mirrors-en.ts";
import { setUpBackupEn } from "./backup/set-up-en.ts";
import { bucketsEn } from "./buckets/buckets-en.ts";
import { activityEn } from "./cluster/activity-en.ts";
import { clusterEn } from "./cluster/cluster-en.ts";
import { connectEn } from "./connect/connect-en.ts";
import { filesEn } from "./files-en.ts";
import { gridEn } from "./grid-en.ts";
import { historyEn } from "./history-en.ts";
import { guestEn } from "./links/guest-en.ts";
import { folderLinksEn } from "./links/share-en.ts";
import { zipEn } from "./links/zip-en.ts";
import { problemsEn } from "./problems/problems-en.ts";
import { rulesEn } from "./rules-en.ts";
import { shellEn } from "./shell-en.ts";

export const en = {
  name: "English",
  ...stateLabels.en,
  appTitle: "deposito",
  skipToContent: "Skip to content",
  close: "Close",
  cancel: "Cancel",
  copy: "Copy",
  copied: "Copied",
  loading: "Loading",
  lists: {
    search: (list: string) => `Search ${list.toLowerCase()}`,
    pages: (list: string) => `Pages of ${list.toLowerCase()}`,
    page: (number: number) => `Page ${number}`,
    previous: "Previous",
    next: "Next",
    chosen: (amount: number) => `Chosen in all: ${count(amount)}`,
    more: "and more",
  },
  requestId: "Request ID",
  helpLink: "Learn more",

  ...shellEn,
  access: accessEn,
  connect: connectEn,
  folderLinks: folderLinksEn,
  activity: activityEn,
  setUpBackup: setUpBackupEn,
  checkBackup: checkBackupEn,
  mirrors: mirrorsEn,
  protection: protectionEn,
  removeBackup: removeBackupEn,
  rules: rulesEn,
  bucketsPage: bucketsEn,
  actions: actionsEn,
  connection: {
    connecting: "Connecting",
    connected: "Connected",
    live: (node: string) => `Connected to ${node}`,
    noResponse: "No response",
    refused: "Not ready",
    lost: "This node is not responding.",
    staleData: "The data shown may be out of date.",
    others: "Open the console on another node:",
  },
  preferences: {
    theme: "Theme",
    themes: { system: "System", light: "Light", dark: "Dark" },
    language: "Language",
  },

  signIn: {
    title: "Replicated file storage. Choose how many replicas each file has, and see where they are.",
    user: "User",
    password: "Password",
    userHelp: "The root user, or your own name. A Client ID or key ID works too, with its secret as the password.",
    withToken: "Use the admin token",
    clientId: "Client ID",
    secret: "Secret",
    adminToken: "Admin token",
    submit: "Sign in",
    operatorHelp: "For operators of a cluster whose configuration has an adminToken. It gives no access to files.",
    register: "Create client",
    registerHelp: "No account yet?",
    registered: "Client created",
    registeredHelp:
      "Save the secret somewhere safe. It will not be shown again, and you cannot access your files without it.",
    secretSaved: "I have saved it, continue",
    label: "Name",
    labelHelp: "Optional. Helps you identify this client.",
    wrongPassword: "Incorrect user or password.",
    wrongToken: "Incorrect admin token.",
    closedRegistration:
      "Registration is closed on this cluster. Ask its administrator to add you as a user or a client.",
    storage:
      "You stay signed in, in all tabs of this browser, for 12 hours or until you sign out. Your password is not stored.",
  },
  session: {
    anonymous: "Client",
    operator: "Operator",
    signOut: "Sign out",
    signOutScope: "Signing out ends your sessions everywhere, and your temporary keys for S3.",
    signOutTitle: "Sign out while uploads are in progress?",
    signOutDetail: "Unfinished uploads will be cancelled.",
    signOutUnconfirmed:
      "You are signed out in this browser, but no node confirmed it. Your sessions elsewhere may last up to 12 hours. To end them, sign in and out again later.",
    changePassword: "Change password",
    changePasswordDetail:
      "You stay signed in here, and are signed out everywhere else. Your links to single files stop working. Your links to folders keep working.",
    currentPassword: "Current password",
    repeatPassword: "Repeat the new password",
    wrongCurrentPassword: "The current password is wrong.",
    passwordsDiffer: "The two passwords differ.",
    passwordChanged: "Password changed",
    passwordChangedDetail: "Enter the new password in the S3 programs that used the old one.",
    addClient: "Also sign in as a client",
    addOperator: "Also sign in as an operator",
    expired: "You were signed out because your session expired or your credentials are no longer valid.",
  },

  ...clusterEn,
  ...filesEn,
  ...historyEn,
  ...gridEn,
  guest: guestEn,
  zip: zipEn,
  problems: problemsEn,
};

export type Text = typeof en;
