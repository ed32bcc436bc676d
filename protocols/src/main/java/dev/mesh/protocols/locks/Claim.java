package dev.mesh.protocols.locks;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import org.apiguardian.api.API;

/**
 * A session's request for a lock. The request is either granted or waiting.
 *
 * @param token the fencing token; 0 while the request waits
 * @param at the time of the request in milliseconds since the epoch, for display
 */
@API(status = API.Status.STABLE)
public record Claim(String session, long request, int permits, long token, long at) {
  boolean is(String ofSession, long number) {
    return session.equals(ofSession) && request == number;
  }

  LockAnswer answer() {
    return token == 0 ? LockAnswer.WAITING : LockAnswer.granted(token);
  }

  Claim withToken(long newToken) {
    return new Claim(session, request, permits, newToken, at);
  }

  Claim withRequest(long newRequest) {
    return new Claim(session, newRequest, permits, token, at);
  }

  void writeTo(BinaryWriter out) {
    out.text(session).i64(request).i32(permits).i64(token).i64(at);
  }

  static Claim readFrom(BinaryReader in) {
    return new Claim(in.text(), in.i64(), in.i32(), in.i64(), in.i64());
  }
}
