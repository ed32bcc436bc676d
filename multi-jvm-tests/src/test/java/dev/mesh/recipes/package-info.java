/**
 * The classes of {@code runtime/docs/workflows/recipes.md} and {@code rules.md}, each with its
 * test, and the test of the README's example. {@code RecipesPageTest} keeps the pages equal to the
 * classes.
 */
package dev.mesh.recipes;
