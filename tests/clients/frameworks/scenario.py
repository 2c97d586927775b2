"""Uses one framework's DynamoDB store through its public interface, for test_frameworks.py. The endpoint comes from the environment.

It fills a store, prints a line, and waits for a line while the test kills a node. Then it continues with the same connections.
"""

import asyncio
import math
import random
import sys

from harness.waiting import wait_until

TABLE = "Documents"
DIMENSIONS = 48
TOP_K = 5
TOPICS = ("birds", "ships")


def embed(text):
    """A random vector that depends only on the text."""
    generator = random.Random(text)
    return [generator.gauss(0, 1) for _ in range(DIMENSIONS)]


def cosine(one, other):
    return sum(a * b for a, b in zip(one, other, strict=True)) / math.hypot(*one) / math.hypot(*other)


# Each class below puts and deletes documents of a topic. Its search returns the key, text and cosine of each match.


class LangChain:
    """The topic is the partition key of the index."""

    def __init__(self):
        from langchain_aws.vectorstores.dynamodb import DynamoDBVectorStore
        from langchain_core.embeddings import Embeddings

        class Deterministic(Embeddings):
            def embed_documents(self, texts):
                return [embed(text) for text in texts]

            def embed_query(self, text):
                return embed(text)

        self.store = DynamoDBVectorStore(table_name=TABLE, embedding=Deterministic(), partition_attribute="topic")

    def put(self, topic, texts):
        self.store.add_texts(texts.values(), [{"topic": topic}] * len(texts), ids=list(texts))

    def delete(self, topic, key):
        self.store.delete([key])

    def search(self, topic, query):
        found = self.store.similarity_search_with_score(query, k=TOP_K, filter={"topic": topic})
        assert all(document.metadata == {"topic": topic} for document, _ in found)
        return [(document.id, document.page_content, 1 - distance) for document, distance in found]


class LangGraph:
    """The topic is a namespace, which is the partition key of both the table and the index."""

    def __init__(self):
        from langgraph_checkpoint_aws import DynamoDBStore

        index = {"dims": DIMENSIONS, "embed": lambda texts: [embed(text) for text in texts], "fields": ["text"]}
        self.store = DynamoDBStore(TABLE, index=index)
        self.store.setup()

    def put(self, topic, texts):
        for key, text in texts.items():
            self.store.put(("topics", topic), key, {"text": text})

    def delete(self, topic, key):
        self.store.delete(("topics", topic), key)

    def search(self, topic, query):
        return [(item.key, item.value["text"], item.score) for item in self.store.search(("topics", topic), query=query, limit=TOP_K)]


class Haystack:
    """The index has no search schema: the framework filters the 100 best matches by topic. Deletions use its asynchronous client."""

    def __init__(self):
        from haystack_integrations.components.retrievers import dynamodb as retrievers
        from haystack_integrations.document_stores.dynamodb import DynamoDBDocumentStore

        self.store = DynamoDBDocumentStore(table_name=TABLE, embedding_dimension=DIMENSIONS)
        self.retriever = retrievers.DynamoDBEmbeddingRetriever(document_store=self.store, top_k=TOP_K)

    def put(self, topic, texts):
        from haystack import Document
        from haystack.document_stores.types import DuplicatePolicy

        documents = [Document(id=key, content=text, meta={"topic": topic}, embedding=embed(text)) for key, text in texts.items()]
        assert self.store.write_documents(documents, DuplicatePolicy.OVERWRITE) == len(texts)

    def delete(self, topic, key):
        asyncio.run(self.store.delete_documents_async([key]))

    def search(self, topic, query):
        found = self.retriever.run(embed(query), filters={"field": "meta.topic", "operator": "==", "value": topic})
        return [(document.id, document.content, 2 * document.score - 1) for document in found["documents"]]


def finds_the_nearest(store, topic, texts, query):
    """Compares a search with the exact answer for `texts`."""
    found = store.search(topic, query)
    for _, text, score in found:
        assert math.isclose(score, cosine(embed(query), embed(text)), abs_tol=1e-4), found
    nearest = sorted(texts.items(), key=lambda entry: -cosine(embed(query), embed(entry[1])))[:TOP_K]
    return [(key, text) for key, text, _ in found] == nearest


def main():
    store = {"langchain": LangChain, "langgraph": LangGraph, "haystack": Haystack}[sys.argv[1]]()
    stored = {topic: {f"{topic}-{number}": f"text {number}" for number in range(30)} for topic in TOPICS}
    queries = ["text 0", "text 1", "text 29", "replaced", "added"]

    def is_current():
        return all(finds_the_nearest(store, topic, texts, query) for topic, texts in stored.items() for query in queries)

    for topic, texts in stored.items():
        store.put(topic, texts)
    wait_until(is_current, "the index has the documents")
    print("filled", flush=True)
    input()

    assert is_current(), "the first searches after the node's death differ from those before it"
    changes = {"birds-0": "replaced", "birds-new": "added"}
    store.put("birds", changes)
    stored["birds"] |= changes
    store.delete("birds", "birds-1")
    del stored["birds"]["birds-1"]
    wait_until(is_current, "the index has the changes")


if __name__ == "__main__":
    main()
