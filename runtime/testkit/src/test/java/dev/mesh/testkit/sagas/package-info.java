/**
 * A world of money and stock for random sagas, which uses only the public API. The simulation and
 * the test with real peers share it.
 *
 * <p>{@link Orders} draws an {@link Order}, and {@link OrderRun} makes its bookings at the {@link
 * Bank}. The {@link Operator} frees stuck tasks, and audits the books at the end.
 */
package dev.mesh.testkit.sagas;
