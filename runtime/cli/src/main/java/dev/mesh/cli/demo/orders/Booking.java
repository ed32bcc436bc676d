package dev.mesh.cli.demo.orders;

/**
 * A charge at the bank, or a reservation at the warehouse.
 *
 * @param amount euros or teapots
 * @param caller the name of the peer that has asked for it
 */
public record Booking(String order, int amount, String caller) {}
