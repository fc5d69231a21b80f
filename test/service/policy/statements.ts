/** Short ways to write policies. */

export const arn = "arn:aws:s3:::";

/** `actions` and `resources` are separated by white space, and lack `s3:` and the start of an ARN. */
export function allow(actions: string, resources: string, Condition?: object): object {
  const Action = actions.split(/\s+/).map((name) => (name.includes(":") ? name : `s3:${name}`));
  const Resource = resources.split(/\s+/).map((path) => arn + path);
  return { Effect: "Allow", Action, Resource, ...(Condition && { Condition }) };
}

export function deny(actions: string, resources: string, Condition?: object): object {
  return { ...allow(actions, resources, Condition), Effect: "Deny" };
}

export const documentOf = (...Statement: readonly object[]): object => ({ Version: "2012-10-17", Statement });
