/** The file that says of a node with `older-release` that its next start is of the release of this source. */
export function upgradeMarkerFile(configFile: string, node: string): string {
  return `${configFile}.${node}.installed`;
}
