/** Kills child processes and removes temporary folders when the test process exits. */

/** Something that owns processes and a folder. */
interface Resource {
  killAll(): void;
  removeFolder(): void;
}

const resources = new Set<Resource>();

/** Cleans up `resource` on any exit except SIGKILL. After SIGKILL, its nodes notice that their supervisor is gone. */
export function cleanUpOnExit(resource: Resource): void {
  resources.add(resource);
}

/** For a resource that has already been closed. */
export function cancelCleanup(resource: Resource): void {
  resources.delete(resource);
}

process.on("exit", () => {
  for (const resource of resources) {
    resource.killAll();
    resource.removeFolder();
  }
});
for (const signal of ["SIGINT", "SIGTERM"] as const) {
  process.once(signal, () => {
    // Other listeners handle the exit in their own way.
    if (process.listenerCount(signal) === 0) process.exit(130);
  });
}
