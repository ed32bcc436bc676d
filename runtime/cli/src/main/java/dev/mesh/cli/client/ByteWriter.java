package dev.mesh.cli.client;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/** A writer of UTF-8 text that also lets raw bytes through to its stream. */
public final class ByteWriter extends PrintWriter {
  private final OutputStream stream;

  public ByteWriter(OutputStream stream) {
    super(stream, true, StandardCharsets.UTF_8);
    this.stream = stream;
  }

  /** Writes bytes after all earlier text. As with text, {@link #checkError} tells of a failure. */
  void writeBytes(byte[] bytes) {
    flush();
    try {
      stream.write(bytes);
      stream.flush();
    } catch (IOException e) {
      setError();
    }
  }
}
