/** The entries of the server's table of features that clients need. `node/catalog/model/level.ts` describes them. */

export const featureLevels = {
  sessions: 4,
  temporaryKeys: 6,
  recoveryPoints: 9,
  mirrors: 10,
  protection: 10,
  folderLinks: 10,
} as const;
