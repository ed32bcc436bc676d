/**
 * A small application whose orders are workflows with compensation. Begin with {@link
 * dev.mesh.multijvm.orders.OrderHandler}. {@link dev.mesh.multijvm.orders.Orders} runs it at an
 * embedded peer, with the settings in {@code orders.conf}, and {@link
 * dev.mesh.multijvm.orders.OrderWorker} runs it outside the mesh. The resource {@code orders.py}
 * has the same workflow in Python. The package uses no other test code.
 */
package dev.mesh.multijvm.orders;
