/** The English texts about administrators. */

export const administratorsEn = {
  role: "Administrator",
  promote: "Make administrator",
  promoteTitle: (name: string) => `Make ${name} an administrator?`,
  promoteDetail: (isOperator: boolean) =>
    `An administrator can read and delete all files, and manages users, keys and rules${isOperator ? ", the cluster, and every other client" : ""}. Their keys reach all files too, unless they have limits of their own.`,
  demote: "Make ordinary user",
  demoteTitle: (name: string) => `Make ${name} an ordinary user?`,
  demoteDetail:
    "From now on, only their own rights and policies count. Users and client secrets that they made stay, as do keys with no recorded maker, so check both lists.",
  disableTitle: (name: string) => `Disable ${name}?`,
  disableDetail: "Their sessions end, and their keys stop until you enable them again.",
  keysStay: "These keys that they made stay valid, unless you remove them:",
  removeKeys: "Remove these keys for good",
  madeBy: (name: string) => `Made by ${name}`,
};
