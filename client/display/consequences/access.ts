/** The texts of consequences for users, keys and policies. */

type Keys = { readonly subject: string; readonly count: number; readonly keys: readonly string[] };

const listed = ({ keys, count }: Keys): string => [...keys, ...(count > keys.length ? ["…"] : [])].join(", ");

const en = {
  "keys-stay": (keys: Keys) => `These keys that ${keys.subject} made will keep their access: ${listed(keys)}.`,
};

const pt: typeof en = {
  "keys-stay": (keys) => `Estas chaves que ${keys.subject} criou vão manter o acesso: ${listed(keys)}.`,
};

export const accessConsequences = { en, pt };
