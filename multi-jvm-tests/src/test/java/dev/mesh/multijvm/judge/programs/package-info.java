/**
 * Programs as data. A program is a tree of nodes; {@code Call}, {@code Option}, {@code Block} and
 * {@code Event} are its words, and {@code Grammar} says which trees the manual forbids.
 */
package dev.mesh.multijvm.judge.programs;
