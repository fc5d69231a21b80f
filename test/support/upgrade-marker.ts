/** Lets a test upgrade a node that preloads `older-release`. */

/** If this file exists, the node's next start runs as the current release. */
export function upgradeMarkerFile(configFile: string, node: string): string {
  return `${configFile}.${node}.installed`;
}
