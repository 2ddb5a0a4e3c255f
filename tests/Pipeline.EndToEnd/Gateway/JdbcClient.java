import java.math.BigDecimal;
import java.sql.*;
import java.util.*;

/** Uses the SQL endpoint through the JDBC driver, and prints what it finds. The argument is its URL. */
public class JdbcClient {
    public static void main(String[] args) throws SQLException {
        TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
        try (var connection = DriverManager.getConnection(args[0])) {
            var meta = connection.getMetaData();
            print(meta.getSchemas(), "TABLE_SCHEM");
            print(meta.getTables(null, "public", "sal%", null), "TABLE_NAME", "TABLE_TYPE");
            print(meta.getTables(null, null, "%", new String[] {"VIEW", "MATERIALIZED VIEW"}), "TABLE_NAME", "TABLE_TYPE");
            print(meta.getColumns(null, "public", "sales", "%"), "COLUMN_NAME", "TYPE_NAME", "DECIMAL_DIGITS");
            for (var none : List.of(
                meta.getPrimaryKeys(null, "public", "sales"), meta.getImportedKeys(null, "public", "sales"),
                meta.getIndexInfo(null, "public", "sales", false, true), meta.getFunctions(null, "public", "%"))) {
                if (none.next()) throw new AssertionError("A dataset has no keys, indexes or functions.");
            }
            if (!meta.getTypeInfo().next() || !meta.getCatalogs().next() || !meta.getSQLKeywords().contains("qualify")
                || !meta.getTablePrivileges(null, "public", "sales").next() || !connection.isValid(60))
                throw new AssertionError("Some metadata is missing.");

            // From the fifth run on, the statement is prepared on the server, and its rows are binary.
            connection.setAutoCommit(false);
            var query = connection.prepareStatement(
                "select id, amount, day, tags from sales where region = ? and amount > ? and day >= ? and day::timestamp < ? order by id");
            query.setFetchSize(1);
            for (var run = 0; run < 7; run++) {
                query.setString(1, "north");
                query.setBigDecimal(2, new BigDecimal("2.4999"));
                query.setDate(3, java.sql.Date.valueOf("2026-01-03"));
                query.setTimestamp(4, Timestamp.valueOf("2026-01-05 01:00:00"));
                print(query.executeQuery(), "id", "amount", "day", "tags");
            }
            connection.commit();
        }
    }

    private static void print(ResultSet rows, String... columns) throws SQLException {
        var line = new StringJoiner("; ");
        while (rows.next()) {
            var row = new StringJoiner(" ");
            for (var column : columns) {
                var value = rows.getObject(column);
                row.add(value instanceof Array array ? Arrays.toString((Object[]) array.getArray()) : String.valueOf(value));
            }
            line.add(row.toString());
        }
        System.out.println(line);
    }
}
