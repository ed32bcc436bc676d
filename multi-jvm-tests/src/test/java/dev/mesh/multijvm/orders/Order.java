package dev.mesh.multijvm.orders;

/**
 * The payload of an order.
 *
 * @param covered whether the bank accepts the charge
 */
public record Order(int items, int cents, boolean covered) {}
