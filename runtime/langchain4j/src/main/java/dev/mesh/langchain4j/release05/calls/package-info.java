/**
 * The calls of a service, the interfaces that name and watch them, and the notes that their steps
 * store. Begin with {@link dev.mesh.langchain4j.release05.calls.Invocation}.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.langchain4j.release05.calls;

import org.apiguardian.api.API;
