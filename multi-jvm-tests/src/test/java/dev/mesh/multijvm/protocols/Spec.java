package dev.mesh.multijvm.protocols;

/**
 * A test that runs at the roles "a", "b" and "c" at once. It begins with three healthy peers.
 * Faults hit "c", because "a" runs the test conductor.
 */
interface Spec {
  void run(Node node) throws Exception;

  default String name() {
    return getClass().getSimpleName();
  }
}
