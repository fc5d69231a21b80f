/** What starts processes and keeps a folder. */
interface Resource {
  killAll(): void;
  removeFolder(): void;
}

const resources = new Set<Resource>();

/** However this process ends short of SIGKILL, what `resource` started ends first; after SIGKILL the leashes of its nodes end them. */
export function cleanUpOnExit(resource: Resource): void {
  resources.add(resource);
}

/** It has ended by itself. */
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
    // Other listeners want to end the process in their own way.
    if (process.listenerCount(signal) === 0) process.exit(130);
  });
}
