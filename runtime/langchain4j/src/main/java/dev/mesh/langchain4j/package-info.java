/**
 * Makes the agents of LangChain4j durable. Begin with {@link dev.mesh.langchain4j.DurableAgents}.
 */
@API(status = API.Status.STABLE)
package dev.mesh.langchain4j;

import org.apiguardian.api.API;
