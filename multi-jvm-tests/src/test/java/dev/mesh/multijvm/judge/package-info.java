/** One judge for the engines of all languages. The README.md beside this file explains it. */
package dev.mesh.multijvm.judge;
