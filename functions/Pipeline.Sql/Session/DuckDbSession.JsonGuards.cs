namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    private bool _hasJsonFunctions;
    private bool _hasJsonMacros;

    private void GuardJson(string sql)
    {
        if (_hasJsonMacros || !JsonGuards.Concern(sql)) return;
        if (!_hasJsonFunctions)
        {
            // A function joins the transaction of an unfinished statement, and is rolled back with it. This ends that statement.
            Execute("SELECT 1");
            JsonGuards.AddFunctions(this);
        }

        // Set first, because Execute comes back here.
        _hasJsonFunctions = _hasJsonMacros = true;
        try
        {
            Execute(JsonGuards.Statements());
        }
        catch (Exception e)
        {
            _hasJsonFunctions = !e.Message.Contains("does not exist", StringComparison.Ordinal);
            _hasJsonMacros = false;
            throw;
        }
    }
}
