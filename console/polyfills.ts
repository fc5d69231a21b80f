/**
 * Adds the functions that the console and the library use, and that Safari 16.4 lacks. An iPhone 8 or X cannot get a
 * newer Safari than 16. Import this file before any other.
 */

function groupBy<Key, Item>(items: Iterable<Item>, keyOf: (item: Item, index: number) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key) ?? [];
    groups.set(key, group);
    group.push(item);
  }
  return groups;
}

function provide<Owner, Name extends keyof Owner>(owner: Owner, name: Name, implementation: Owner[Name]): void {
  owner[name] ??= implementation;
}

provide(Map, "groupBy", groupBy);

provide(Object, "groupBy", (items, keyOf) => Object.setPrototypeOf(Object.fromEntries(groupBy(items, keyOf)), null));

provide(Promise, "withResolvers", <T>() => {
  const resolvers = {} as PromiseWithResolvers<T>;
  resolvers.promise = new Promise<T>((resolve, reject) => void Object.assign(resolvers, { resolve, reject }));
  return resolvers;
});

provide(AbortSignal, "any", (signals: Iterable<AbortSignal>) => {
  const controller = new AbortController();
  for (const signal of signals) {
    const abort = () => controller.abort(signal.reason);
    if (signal.aborted) abort();
    else signal.addEventListener("abort", abort, { signal: controller.signal });
  }
  return controller.signal;
});

provide(URL, "canParse", (url, base) => {
  try {
    return Boolean(base === undefined ? new URL(url) : new URL(url, base));
  } catch {
    return false;
  }
});

export {};
