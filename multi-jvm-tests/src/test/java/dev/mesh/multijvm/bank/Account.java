package dev.mesh.multijvm.bank;

import java.util.List;
import java.util.stream.Stream;

/**
 * The state of an account's key.
 *
 * @param bookings how many withdrawals and deposits have changed the balance
 * @param payments the numbers of the payments that the account has handled, in that order
 */
public record Account(long balance, int bookings, List<Integer> payments) {
  public static final Account NEW = new Account(1_000, 0, List.of());

  public Account book(int amount) {
    return new Account(balance + amount, bookings + 1, payments);
  }

  /** Takes back a withdrawal. */
  Account refund(int amount) {
    return new Account(balance + amount, bookings - 1, payments);
  }

  public Account withPayment(int number) {
    return new Account(
        balance, bookings, Stream.concat(payments.stream(), Stream.of(number)).toList());
  }
}
