/** Runs the sagas of the workflows' simulation on real peers. Begin with {@link SagasIT}. */
package dev.mesh.multijvm.sagas;
