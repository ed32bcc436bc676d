/**
 * Runs the sagas of the workflows' simulation on real peers. Begin with {@link SagasIT}. The
 * upgrade and the hour of faults share its {@link Customer}.
 */
package dev.mesh.multijvm.sagas;
