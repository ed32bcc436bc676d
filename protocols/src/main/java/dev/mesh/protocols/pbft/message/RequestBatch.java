package dev.mesh.protocols.pbft.message;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import java.util.ArrayList;
import java.util.List;

/** The requests of one sequence number. Replicas vote on the digest of its bytes. */
public record RequestBatch(List<Request> requests, Bytes bytes, Bytes digest) {
  /** The paper's null request, which fills a sequence number and does nothing. */
  public static final RequestBatch NULL = of(List.of());

  public static RequestBatch of(List<Request> requests) {
    BinaryWriter out = new BinaryWriter(requests.stream().mapToInt(Request::sizeBytes).sum());
    requests.forEach(request -> request.writeTo(out));
    return new RequestBatch(List.copyOf(requests), out.done(), Digests.of(out.done()));
  }

  public static RequestBatch fromBytes(Bytes bytes) {
    List<Request> requests = new ArrayList<>();
    BinaryReader in = new BinaryReader(bytes);
    while (in.hasMore()) {
      requests.add(Request.readFrom(in));
    }
    return new RequestBatch(List.copyOf(requests), bytes, Digests.of(bytes));
  }
}
