package dev.mesh.http.wire;

import dev.mesh.http.api.Problem;
import dev.mesh.http.body.Response;
import dev.mesh.wire.SafeForm;
import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.AsciiString;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;

/** Checks the head of a request, and writes the headers of a response. Thread-safe. */
final class Heads {
  static final AsciiString CONTENT_LENGTH = AsciiString.cached("Content-Length");
  static final AsciiString TRANSFER_ENCODING = AsciiString.cached("Transfer-Encoding");
  static final AsciiString CONNECTION = AsciiString.cached("Connection");

  private static final AsciiString SERVER = AsciiString.cached("Server");
  private static final AsciiString NAME = AsciiString.cached("mesh");
  private static final AsciiString DATE = AsciiString.cached("Date");
  private static final AsciiString CACHE_CONTROL = AsciiString.cached("Cache-Control");
  private static final AsciiString API = AsciiString.cached(SafeForm.API_HEADER);

  /** No header of a response holds a user's text, so none needs to be validated. */
  private static final HttpHeadersFactory HEADERS =
      DefaultHttpHeadersFactory.headersFactory().withValidation(false);

  private record Today(long second, AsciiString text) {}

  private static volatile Today today = new Today(0, AsciiString.EMPTY_STRING);

  private Heads() {}

  /** Returns why the server cannot tell where the request ends, if it cannot. */
  static Optional<Problem> fault(HttpRequest head) {
    if (head.decoderResult().isFailure()) {
      return Optional.of(fault(head.decoderResult().cause()));
    } else if (head.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
      List<String> codings = head.headers().getAll(HttpHeaderNames.TRANSFER_ENCODING);
      if (codings.size() > 1 || !HttpUtil.isTransferEncodingChunked(head) || isList(codings)) {
        return Optional.of(
            Problem.invalid(
                "the Transfer-Encoding %.100s is not supported; send chunked, or a Content-Length"
                    .formatted(codings)));
      }
    }
    return Optional.empty();
  }

  private static boolean isList(List<String> values) {
    return values.get(0).contains(",");
  }

  /** Describes a failure of Netty's decoder. */
  static Problem fault(Throwable cause) {
    if (cause instanceof TooLongHttpLineException) {
      return new Problem(
          414,
          "too-large",
          "the URL is longer than %d bytes; ask for less at once".formatted(Limits.LINE_BYTES));
    } else if (cause instanceof TooLongHttpHeaderException) {
      return new Problem(
          431,
          "too-large",
          "the headers are longer than %d bytes; leave some out".formatted(Limits.HEADER_BYTES));
    }
    return Problem.invalid(
        "the request is not valid HTTP/1.1 (%.200s); check the client, and the scheme of the URL"
            .formatted(cause.getMessage()));
  }

  static HttpHeaders headers(Response response) {
    HttpHeaders headers = HEADERS.newHeaders().add(SERVER, NAME).add(DATE, date());
    headers.add(API, SafeForm.API_VERSION).add(CACHE_CONTROL, HttpHeaderValues.NO_STORE);
    response.headers().forEach(headers::set);
    if (response.producer().isPresent()) {
      headers.set("X-Accel-Buffering", "no"); // nginx would hold the pieces back
    }
    return headers;
  }

  private static AsciiString date() {
    long second = System.currentTimeMillis() / 1_000;
    Today known = today;
    if (known.second() != second) {
      String text = DateFormatter.format(Date.from(Instant.ofEpochSecond(second)));
      known = new Today(second, new AsciiString(text));
      today = known;
    }
    return known.text();
  }
}
