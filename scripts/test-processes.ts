/**
 * Assigns test files to processes. A new process spends seconds on loading the product, and then runs it slowly until
 * V8 has optimized it. So files that load the same code share a process. The assignment depends only on the files'
 * names, so that a failure which needs a neighbour repeats.
 */

interface Group {
  readonly files: RegExp;
  readonly filesPerProcess: number;
}

/** A file belongs to the first group that matches. */
const groups: readonly Group[] = [
  // These take minutes each, much of it waiting.
  {
    files: /^test\/(helm|image|manual|inputs|simulator|model|minio-import|released)\/.*\.long\.test\.ts$/,
    filesPerProcess: 1,
  },
  // These measure the process's memory or its pauses.
  { files: /\/(bounded-memory|compaction-latency|deposit-failures|remote-sink)\.long\./, filesPerProcess: 1 },
  // The console's tests replace globals to emulate a page.
  { files: /^test\/(promises|console)\//, filesPerProcess: 1 },
  { files: /^test\/cluster\//, filesPerProcess: 4 },
  { files: /^test\/(server|startup)\/.*\.long\.test\.ts$/, filesPerProcess: 4 },
  { files: /^test\/(api|cli|client)\/.*\.long\.test\.ts$/, filesPerProcess: 14 },
  { files: /\.long\.test\.ts$/, filesPerProcess: 20 },
  { files: /^test\/(api|model)\//, filesPerProcess: 80 },
  { files: /^test\/(server|startup|minio-import)\//, filesPerProcess: Number.POSITIVE_INFINITY },
  { files: /^test\/(service|maintenance|backup|remote|encryption)\//, filesPerProcess: Number.POSITIVE_INFINITY },
  { files: /^test\/(cli|client)\//, filesPerProcess: Number.POSITIVE_INFINITY },
  { files: /^test\/(catalog|consensus|storage|peers|raft)\//, filesPerProcess: Number.POSITIVE_INFINITY },
  { files: /^test\/simulator\//, filesPerProcess: Number.POSITIVE_INFINITY },
  { files: /^/, filesPerProcess: Number.POSITIVE_INFINITY },
];

/** Returns the files of each process. */
export function groupByProcess(files: readonly string[]): readonly (readonly string[])[] {
  const byGroup = Map.groupBy(files, (file) => groups.find((group) => group.files.test(file)));
  return groups.flatMap((group) => {
    const members = byGroup.get(group) ?? [];
    const count = members.length === 0 ? 0 : Math.max(1, Math.ceil(members.length / group.filesPerProcess));
    return Array.from({ length: count }, (_, at) => members.filter((_file, index) => index % count === at));
  });
}
