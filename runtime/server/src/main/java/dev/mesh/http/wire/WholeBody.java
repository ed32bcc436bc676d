package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import java.io.ByteArrayOutputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Reads a body into memory. A large body waits in its socket until the server has memory for it.
 * Used only on the event loop.
 */
final class WholeBody implements Exchange.BodyReader {
  /** How many copies of a body a peer holds while it carries out the request. */
  private static final int COPIES = 4;

  private static final long RETRY_MILLIS = 20;
  private static final byte[] EMPTY = {};

  private final Exchange exchange;
  private final Connection connection;
  private final long maxBytes;
  private final CompletableFuture<byte[]> bytes = new CompletableFuture<>();

  private byte[] first = EMPTY;
  private ByteArrayOutputStream all; // null unless the body has several pieces
  private long size;
  private long reservedSize;
  private boolean waitsForMemory;

  WholeBody(Exchange exchange, Connection connection) {
    this.exchange = exchange;
    this.connection = connection;
    this.maxBytes = connection.service.limits().bodyBytes();
  }

  CompletionStage<byte[]> bytes() {
    return bytes;
  }

  /**
   * Begins to read.
   *
   * @param length the body's length; negative if it is not known
   */
  void start(long length) {
    if (length == 0) {
      bytes.complete(EMPTY);
    } else if (length > maxBytes) {
      refuse();
    } else if (!exchange.hasResponse()) {
      connection.after(connection.service.limits().bodyTimeout(), this::timeOut);
      readUpTo(Math.max(length, 0));
    }
  }

  /** Reads on as soon as there is memory for a body of {@code wanted} bytes. */
  private void readUpTo(long wanted) {
    if (exchange.hasResponse()) {
      return;
    }
    try {
      waitsForMemory = !reserve(wanted);
    } catch (Problem tooLarge) {
      exchange.failAndClose(tooLarge);
      return;
    }
    if (waitsForMemory) {
      exchange.pauseBody();
      var _ =
          exchange
              .eventLoop()
              .schedule(() -> readUpTo(wanted), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      exchange.readBody(this);
    }
  }

  private boolean reserve(long wanted) {
    if (wanted <= Exchange.SMALL_BYTES) {
      reservedSize = Exchange.SMALL_BYTES;
    } else if (exchange.memory().tryAdd(COPIES * wanted)) {
      reservedSize = wanted;
    }
    return reservedSize >= wanted;
  }

  @Override
  public void onPiece(byte[] piece) {
    size += piece.length;
    if (size > maxBytes) {
      refuse();
      return;
    } else if (size == piece.length) {
      first = piece;
    } else {
      if (all == null) {
        all = new ByteArrayOutputStream();
        all.writeBytes(first);
      }
      all.writeBytes(piece);
    }
    if (size > reservedSize && !waitsForMemory) {
      // Chunked bodies would block each other if each held a part of what it needs.
      readUpTo(Math.max(size, Math.min(maxBytes, connection.service.memory().total() / COPIES)));
    }
  }

  @Override
  public void onEnd() {
    if (!waitsForMemory) { // otherwise readUpTo calls this method again
      exchange.memory().release(COPIES * (reservedSize - size));
      exchange.awaitResponse();
      byte[] body = all == null ? first : all.toByteArray();
      all = null;
      bytes.complete(body);
    }
  }

  private void refuse() {
    exchange.failAndClose(
        new Problem(
            413,
            "too-large",
            "the body is longer than mesh.http.max-body allows (%d bytes); send less at once"
                .formatted(maxBytes)));
  }

  private void timeOut() {
    exchange.failAndClose(
        waitsForMemory
            ? Reservation.exhausted()
            : new Problem(408, "timeout", "the body did not arrive in time; send it again"));
  }
}
