/**
 * Encodes who made a version, a deletion or a move. Every file's row has an author, so one without a key takes a
 * single byte:
 *
 *   type                                    the client's own secret, the root key, or an anonymous request
 *   [type, keyId, name, label, parent]      any other key
 */

import { fieldsOf, idOf, optionalOf, textOf, uuidField } from "../codec/fields.ts";
import { choice, type Field } from "../codec/layouts.ts";
import { featureLevels } from "./level.ts";
import { maxNameBytes } from "./names.ts";
import { type Author, authorTypes } from "./types.ts";

const typeField = choice(authorTypes);
const textField = (value: unknown): string => textOf(value, maxNameBytes);

export const authorField: Field<Author> & { readonly level: number } = {
  level: featureLevels.authors,
  write({ type, keyId, name, label, parent }) {
    const code = typeField.write(type);
    return keyId === undefined ? code : [code, uuidField(keyId), name, label, parent && authorField.write(parent)];
  },
  read(value) {
    if (!Array.isArray(value)) return { type: typeField.read(value) };
    const [type, keyId, name, label, parent] = fieldsOf(value, 5);
    return {
      type: typeField.read(type),
      keyId: idOf<NonNullable<Author["keyId"]>>(keyId),
      name: optionalOf(name, textField),
      label: optionalOf(label, textField),
      parent: optionalOf(parent, authorField.read),
    };
  },
};
