"""At a terminal, a change ends with one sentence. A pipe gets the table."""

from harness.commands import at_terminal, moldau


def test_topic_changes_end_with_a_sentence(context) -> None:
    node = context.broker
    for line, sentence in [
        ("topic create a -p 2 --dry-run", "Would create topic a with 2 partitions and replication factor 1."),
        ("topic create a b c", "Created topics a, b and c with 1 partition and replication factor 1."),
        ("topic create a --if-not-exists", "Nothing was changed: the cluster already has topic a."),
        ("topic alter a -p 3", "Grew topic a to 3 partitions."),
        ("topic delete b", "Deleted topic b."),
        ("topic delete b --if-exists", "Nothing was changed: the cluster does not have topic b."),
    ]:
        assert at_terminal(node, line) == sentence + "\n"
    assert at_terminal(node, "topic delete b", code=1) == ""
    assert at_terminal(node, "topic delete c --format json") == '[{"topic":"c"}]\n'
    assert moldau(node, "topic", "delete", "a").stdout == "TOPIC\na\n"
