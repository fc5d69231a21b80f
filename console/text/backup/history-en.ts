/** The English strings about what guards the backup's history: its protection, and the question before a removal. */

export const protectionEn = {
  choice:
    "Protect the backup: it keeps at least 7 days of history, and even an administrator must wait 7 days to shorten or delete that history.",
  on: (period: string) => `Protected: ${period} of history. Shortening or deleting the history takes 7 days.`,
  off: "Not protected: an administrator can delete the history at once. To protect it, run:",
  shortens: (time: string) => `A setting that keeps fewer recovery points takes effect on ${time} at the earliest.`,
  ends: (time: string) => `The protection ends on ${time} at the earliest.`,
  toCancel: "To cancel that, run:",
};

export const removeBackupEn = {
  actions: { remove: "Remove backup", keep: "Keep backup" },
  title: (name: string) => `Remove the backup ${name}?`,
  detail: "The files stay on the server, but are no longer backed up.",
  detaches:
    "Nothing is deleted there. With the recovery key, “deposito restore” and “deposito export” can still read it.",
  keepHistory: "To move the backup and keep its history, add the new place as a mirror instead, and then run:",
  hasMirrors: (names: string) => `The backup cannot be removed while it has mirrors: ${names}.`,
  keepTitle: (name: string) => `Keep the backup ${name}?`,
  keepDetail: "The removal stops, and the backup continues. Recovery points that are already deleted do not return.",
};
