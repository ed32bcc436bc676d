import { InvalidValue } from "../values/errors.js";

/** The release whose behaviour a program gets where 0.4 and 0.5 contradict each other. See docs/releases/upgrading-from-0.4.md. */
export type Compat = "0.4" | "0.5";

/** Returns the choice in MESH_COMPAT, if there is one. Throws InvalidValue. */
export function chosenCompat(): Compat | undefined {
  const text = variable("MESH_COMPAT");
  if (!text) return undefined;
  if (text === "0.4" || text === "0.5") return text;
  throw new InvalidValue(`MESH_COMPAT is '${text}'; choose 0.4, or 0.5 for today's behaviour`);
}

export function variable(name: string): string | undefined {
  try {
    return process.env[name];
  } catch {
    return undefined; // Deno throws for a variable that --allow-env does not list
  }
}
