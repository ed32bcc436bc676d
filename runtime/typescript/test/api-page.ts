/** Writes docs/reference/typescript-api.md from the declarations of the built package: npm run api-page */

import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const ROOT = new URL("../../", import.meta.url);
export const PAGE = new URL("../docs/reference/typescript-api.md", ROOT);

const FIRST = ["kind", "signal", "KindOptions", "Client", "StartOptions", "TaskOptions", "TaskHandle", "Worker", "WorkerOptions", "SagaContext", "ExactContext", "TaskContext", "Task", "StepOptions", "RunningStep", "Job"];
const HEAD = `# TypeScript API

This page lists each public name of the package \`mesh-coordinator\`. Begin with [TypeScript](../languages/typescript.md).
\`npm run api-page\` in \`runtime/typescript\` writes the page from the doc comments, which your editor shows in full.

A type lists only its own members, and links to the types that it extends. The signatures leave out \`readonly\`.
`;

type Shape = ts.ClassDeclaration | ts.InterfaceDeclaration;

const isShape = (it: ts.Node): it is Shape => ts.isClassDeclaration(it) || ts.isInterfaceDeclaration(it);
const isOurs = (it: ts.Node): boolean => it.getSourceFile().fileName.includes("/dist/src/");
const oneLine = (text: string): string => text.replace(/\s+/g, " ").trim();
const code = (text: string): string => (text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``);

/** Returns the first paragraph of a doc comment, in which Markdown finds no emphasis and no tag. */
function summaryOf(node: ts.Node): string {
  const comment = ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1)?.comment;
  const paragraph = oneLine((ts.getTextOfJSDocComment(comment) ?? "").split(/\r?\n\s*\n/)[0]!);
  return paragraph.replace(/(`.*?`)|[*<]/g, (it, quoted?: string) => quoted ?? `\\${it}`);
}

function signatureOf(node: ts.Node): string {
  return oneLine(node.getText().replace(/\/\*\*.*?\*\//gs, ""))
    .replace(/^get (\w+)\(\)/, "$1")
    .replace(/\b(export|declare|function) |(?<!-)\breadonly |import\(".*?"\)\.|;$/g, "")
    .replaceAll("; }", " }");
}

/** Returns an item of a list. A function that has others as its properties, like `kind`, gives an item for each. */
function itemsOf(node: ts.Node, prefix = ""): string[] {
  if (ts.isModuleDeclaration(node)) {
    const variables = (node.body as ts.ModuleBlock).statements.filter(ts.isVariableStatement).flatMap((it) => it.declarationList.declarations);
    return variables.flatMap((it) => itemsOf(it, `${node.name.text}.`));
  }
  return [`- ${code(prefix + signatureOf(node))} ${summaryOf(node)}`.trimEnd()];
}

function isPublic(member: ts.ClassElement | ts.TypeElement): boolean {
  const isHidden = ts.getCombinedModifierFlags(member) & ts.ModifierFlags.NonPublicAccessibilityModifier;
  const isNameOfError = ts.isPropertyDeclaration(member) && member.getText() === "name: string;";
  return !isHidden && !isNameOfError && !/^(#|\[[A-Z_]+])/.test(signatureOf(member)) && !summaryOf(member).startsWith("Internal");
}

class Entries {
  readonly #files: Map<string, string>;
  readonly #program: ts.Program;
  readonly #checker: ts.TypeChecker;

  constructor() {
    const { name, exports } = JSON.parse(readFileSync(new URL("package.json", ROOT), "utf8")) as { name: string; exports: Record<string, { default: string }> };
    const typesOf = (file: string): string => fileURLToPath(new URL(file.replace(/\.js$/, ".d.ts"), ROOT));
    this.#files = new Map(Object.entries(exports).map(([entry, it]) => [name + entry.slice(1), typesOf(it.default)]));
    this.#program = ts.createProgram([...this.#files.values()], { module: ts.ModuleKind.NodeNext, noLib: true, types: [] });
    this.#checker = this.#program.getTypeChecker();
  }

  lines(): string[] {
    const exported = new Set([...this.#files.values()].flatMap((it) => this.#exportsOf(it)));
    return [...this.#files].flatMap(([entry, file]) => {
      const nodes = this.#exportsOf(file).flatMap((it) => it.declarations ?? []);
      const items = nodes.filter((it) => !isShape(it)).flatMap((it) => itemsOf(it));
      return [`## ${entry}`, "", ...items, "", ...nodes.filter(isShape).flatMap((it) => this.#linesOf(it, exported))];
    });
  }

  #resolved(it: ts.Symbol): ts.Symbol {
    return it.flags & ts.SymbolFlags.Alias ? this.#checker.getAliasedSymbol(it) : it;
  }

  #exportsOf(file: string): ts.Symbol[] {
    const rank = ({ name }: ts.Symbol): number => (FIRST.includes(name) ? FIRST.indexOf(name) : FIRST.length);
    const found = this.#checker.getExportsOfModule(this.#checker.getSymbolAtLocation(this.#program.getSourceFile(file)!)!);
    return found.map((it) => this.#resolved(it)).sort((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
  }

  /** Returns the members of a type, with those of its private bases, and the names of its other bases. */
  #partsOf(shape: Shape, exported: Set<ts.Symbol>): { members: (ts.ClassElement | ts.TypeElement)[]; bases: string[] } {
    const parts = (shape.heritageClauses ?? []).flatMap((it) => it.types).map((base) => {
      const found = this.#checker.getSymbolAtLocation(base.expression);
      const symbol = found && this.#resolved(found);
      if (symbol && exported.has(symbol)) return { members: [], bases: [`[${code(symbol.name)}](#${symbol.name.toLowerCase()})`] };
      const hidden = symbol?.declarations?.find(isShape);
      return hidden && isOurs(hidden) ? this.#partsOf(hidden, exported) : { members: [], bases: [code(signatureOf(base))] };
    });
    return { members: [...shape.members, ...parts.flatMap((it) => it.members)].filter(isPublic), bases: parts.flatMap((it) => it.bases) };
  }

  #linesOf(shape: Shape, exported: Set<ts.Symbol>): string[] {
    const { members, bases } = this.#partsOf(shape, exported);
    const parameters = shape.typeParameters?.map((it) => it.name.text).join(", ");
    const notes = [parameters && `${code(`${shape.name!.text}<${parameters}>`)}.`, summaryOf(shape), bases.length > 0 && `Extends ${bases.join(", ")}.`];
    const isBare = (it: ts.Node): boolean => (ts.isPropertySignature(it) || ts.isPropertyDeclaration(it)) && !summaryOf(it);
    const fields = members.filter(isBare).map((it) => code(signatureOf(it)));
    const items = members.filter((it) => !isBare(it) && !this.#isOwnConstructor(it, exported)).flatMap((it) => itemsOf(it));
    return [`### ${shape.name!.text}`, "", notes.filter(Boolean).join(" "), "", ...(fields.length > 0 ? [`- Fields: ${fields.join(", ")}`] : []), ...items, ""];
  }

  /** Only the library calls a constructor that needs one of its private types. */
  #isOwnConstructor(member: ts.Node, exported: Set<ts.Symbol>): boolean {
    return ts.isConstructorDeclaration(member) && member.parameters.some(({ type }) => {
      const found = type && ts.isTypeReferenceNode(type) ? this.#checker.getSymbolAtLocation(type.typeName) : undefined;
      const symbol = found && this.#resolved(found);
      return symbol?.declarations?.some(isOurs) && !exported.has(symbol);
    });
  }
}

export function page(): string {
  return `${[HEAD, ...new Entries().lines()].join("\n").replace(/\n{3,}/g, "\n\n").trimEnd()}\n`;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) writeFileSync(PAGE, page());
