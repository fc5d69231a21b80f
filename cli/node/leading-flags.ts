/** MinIO also accepts some flags before the command, as in `minio --certs-dir /certs server /data`. */

const withValue = /^(?:-S|-C|--certs-dir|--config-dir)$/;
const complete = /^--(?:quiet|json|anonymous|compat|no-compat|(?:certs|config)-dir=.*)$/s;

/** Moves `server` to the front if only such flags precede it. Returns any other arguments unchanged. */
export function withServerFirst(args: readonly string[]): readonly string[] {
  let at = 0;
  while (withValue.test(args[at] ?? "") || complete.test(args[at] ?? "")) at += withValue.test(args[at] ?? "") ? 2 : 1;
  return args[at] === "server" ? ["server", ...args.toSpliced(at, 1)] : args;
}
