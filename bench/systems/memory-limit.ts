/** The variables of a server in a container with this limit. The image's start script sets the second one. */
export function limitEnvironment(limit: string): Readonly<Record<string, string>> {
  return { DEPOSITO_MEMORY_LIMIT: limit, MALLOC_ARENA_MAX: "1" };
}
