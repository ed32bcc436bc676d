/** Finds the unions and records in a schema of Zod or Valibot. A Standard Schema itself does not show them. */

import { isObject } from "./builtins.js";
import { validate } from "./reading.js";
import type { Schema } from "./schema.js";

const MAX_WRAPPERS = 50;

/** A schema's description of one value. */
export interface Shape {
  /** The numbers of the options that the value takes in unions. It is empty if there is none, or if none fits. */
  readonly variant: string;
  /** Whether the keys are data, as in a record. */
  readonly isMap: boolean;
  /** The same object wherever one schema of an object is used; undefined for other schemas. */
  readonly declaration: object | undefined;
  readonly schemaOf: (key: string) => unknown;
}

export function shapeOf(schema: unknown, value: unknown): Shape {
  let [definition, variant] = [definitionOf(schema), ""];
  for (let left = MAX_WRAPPERS; left > 0; left--) {
    const { options, innerType, wrapped, getter, in: input, out, schema: refined } = definition;
    // The first half of a preprocessing pipe has no shape.
    let inner = [innerType, wrapped, definitionOf(input)["type"] === "transform" ? out : input, refined].find(isSchema);
    if (typeof getter === "function") inner = (getter as (it: unknown) => Schema<unknown>)(value);
    if (Array.isArray(options) && options.every(isSchema)) {
      const index = options.findIndex((it) => fits(it, value));
      if (index >= 0) [inner, variant] = [options[index], `${variant}${index}.`];
    }
    if (!inner) break;
    definition = definitionOf(inner);
  }
  const { shape, entries, items, element, item, type, valueType, value: mapped } = definition;
  const fields: unknown = typeof shape === "function" ? (shape as () => unknown)() : (shape ?? entries ?? items);
  const others = [element, item, type, valueType, mapped].find(isSchema);
  const declaration = isObject(fields) ? definition : undefined;
  return { variant, declaration, isMap: isSchema(valueType ?? mapped), schemaOf: (key) => (isObject(fields) ? fields[key] : others) };
}

function definitionOf(schema: unknown): Record<string, unknown> {
  if (!isObject(schema)) return {};
  return [isObject(schema["_zod"]) && schema["_zod"]["def"], schema["_def"]].find(isObject) ?? schema;
}

function isSchema(it: unknown): it is Schema<unknown> {
  return isObject(it) && "~standard" in it;
}

function fits(schema: Schema<unknown>, value: unknown): boolean {
  const read = validate(schema, value);
  return !(read instanceof Promise) && !read.issues;
}
