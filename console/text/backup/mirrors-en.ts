/** The English strings about the backup's mirrors. */

import { counted } from "../../format.ts";

export const mirrorsEn = {
  title: "Mirrors",
  help: "A mirror is a copy of the backup and its history in another place. A restore works from a mirror alone.",
  columns: { mirror: "Mirror", state: "State", until: "Backed up until", lastError: "Last error" },
  named: (name: string) => `Mirror ${name}`,
  until: (time: string) => `backed up until ${time}`,
  noPoint: "no usable recovery point",
  without: (files: number) => `without ${counted(files, "file")}`,
  overdue: "overdue",
  emptying: "being emptied",
  becoming: { backup: "becoming the backup", standby: "becoming the standby" },
  add: "Add mirror",
  addDetail:
    "Keeps a copy of the backup and its history in an empty bucket of another S3 service. You need no new recovery key: the backup's key opens the mirror too.",
  name: "Name",
  toDisk: "For a folder or a lent disk, run:",
  added: "The mirror was added",
  addedDetail:
    "The server now copies the backup there. Keep the text below with the recovery key: it restores from the mirror.",
  actions: { promote: "Make it the backup", remove: "Remove" },
  promote: (name: string) => `Make ${name} the backup`,
  promoteDetail:
    "Run this command. The mirror and the backup then change places, and the history stays. For a lent disk, --standby also makes it a standby.",
  command: "Command",
  remove: (name: string) => `Remove the mirror ${name}?`,
  removeDetail:
    "The mirror gets no more changes. Nothing is deleted: what was copied stays there. The present recovery key opens it, and a later one will not.",
};
