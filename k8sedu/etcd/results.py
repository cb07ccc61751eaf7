"""The result of a request in a word or two, for tables and walkthroughs."""

from collections.abc import Mapping
from typing import Any

from k8sedu.language import Words, as_bilingual


def word_result(detail: Mapping[str, Any]) -> Words:
    """Describe a response: its error, a transaction's branch, a TTL, or what a read found."""
    if "error" in detail:
        return as_bilingual(str(detail["error"]))
    if "succeeded" in detail:
        return Words("succeeded", "成功") if detail["succeeded"] else Words("failed", "失败")
    if "ttl_s" in detail:
        return as_bilingual(f"TTL {detail['ttl_s']} s")
    if "kvs" in detail or detail.get("verb") == "get":
        count = len(detail["kvs"]) if "kvs" in detail else detail["count"]
        if count == 1:
            return as_bilingual(str(detail.get("answer", detail.get("value"))))
        return Words(f"{count} keys", f"{count} 个键")
    return as_bilingual("")
