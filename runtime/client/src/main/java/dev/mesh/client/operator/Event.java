package dev.mesh.client.operator;

import java.time.Instant;

/**
 * The fields that all events of a peer have.
 *
 * @param at the peer that noticed the event
 * @param event the type, such as {@code peer-suspected}
 */
public record Event(long id, Instant time, String at, String event, String text) {
  /** The number of events that were dropped before they could be sent. */
  public record Missed(long missed) {
    public static final String NAME = "missed";
  }
}
