namespace Pipeline.Gateway;

/// <summary>Knows where the items of a statement's select lists start, so that what replaces one can keep its column's name.</summary>
internal sealed class SelectLists
{
    private readonly HashSet<int> _starts = [];
    private readonly HashSet<int> _ends = [];

    public SelectLists(SqlTokenList sql)
    {
        var outer = new Stack<bool>();
        var isInList = false;
        for (var i = 0; i <= sql.Count; i++)
        {
            var word = sql.Word(i);
            var endsList = word is "" or ")" or "WHERE" or "GROUP" or "ORDER" or "LIMIT" or "UNION" or "EXCEPT" or "INTERSECT"
                || (word == "FROM" && sql.Word(i - 1) != "DISTINCT");
            if (isInList && (endsList || word == ",")) _ends.Add(i);
            if (word == "SELECT" || (isInList && word is "," or "DISTINCT")) _starts.Add(i + 1);
            if (word is "(" or "[" or "{") outer.Push(isInList);
            isInList = word switch
            {
                "SELECT" => true,
                "(" or "[" or "{" => false,
                ")" or "]" or "}" => outer.TryPop(out var was) && was,
                _ => isInList && !endsList,
            };
        }
    }

    public bool StartsItem(int index) => _starts.Contains(index);

    /// <summary>Whether the tokens from one up to another are a whole item, without an alias.</summary>
    public bool IsItem(int start, int end) => _starts.Contains(start) && _ends.Contains(end);
}
