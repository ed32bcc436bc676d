/** Tests of the live page in Chromium. Begin with {@link dev.mesh.multijvm.page.PageIT}. */
package dev.mesh.multijvm.page;
