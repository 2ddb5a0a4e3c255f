namespace Pipeline.Sql;

/// <summary>Gives a session the files that earlier stages have written. A condition, if given, filters their rows.</summary>
internal static class StageInputs
{
    extension(DuckDbSession session)
    {
        /// <summary>Adds the partials of a block under its name, in the order of their tasks. There may be none.</summary>
        public void AddPartials(ScanBlock block, IReadOnlyList<string> files, string? condition = null) =>
            session.AddExact(block.Name, block.Columns, files, withOrder: true, condition);

        /// <summary>Shows partials that the session has written, in place of those of that block.</summary>
        public void ShowPartials(ScanBlock block, IReadOnlyList<string> files) => session.ShowExact(block.Name, block.Columns, files);

        /// <summary>Adds a derived table under its name.</summary>
        public void AddDerived(DerivedTable table, IReadOnlyList<string> files, string? condition = null) =>
            session.AddExact(table.Name, table.Columns, files, withOrder: false, condition);

        /// <summary>Adds files of a shuffle under a name, in the order of the tasks that wrote them.</summary>
        public void AddShuffled(string name, ShuffledTable table, IReadOnlyList<string> files, string? condition) =>
            session.AddExact(name, table.Columns, files, table.HasOrder, condition);
    }
}
