/** Tests of locks and of Pekko's lease, with clients and peers in processes of their own. */
package dev.mesh.multijvm.locks;
